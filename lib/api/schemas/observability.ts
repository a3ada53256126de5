import { z } from "zod";

export const readTokenReply = z.object({
  name: z.string(),
  endpoints: z.array(z.string()),
  caCertPem: z.string(),
  token: z.string(),
  expiresAt: z.iso.datetime().optional(),
});

export const targetsReply = z.array(
  z.object({ targets: z.array(z.string()), labels: z.record(z.string(), z.string()) }),
);

export const probesReply = z.object({
  intervalMs: z.int(),
  samples: z.array(
    z.object({
      atMs: z.int().describe("start of the interval, since 1970"),
      latencyMs: z.int().optional().describe("of its slowest successful probe, if any"),
      failures: z.int(),
    }),
  ),
});

export const codeReply = z.object({
  code: z.string(),
  endpoint: z.string().describe("host:port of the only daemon that accepts it"),
  expiresAt: z.iso.datetime(),
  fingerprint: z.string().describe("SHA-256 of that daemon's certificate"),
});

export const sessionReply = z.object({
  role: z.enum(["read", "operate"]),
  peer: z.string(),
  csrfToken: z.string().describe("send it as x-csrf-token with every request"),
});
