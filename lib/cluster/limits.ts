/** The most characters that the daemons accept. Larger values are refused at synth or in the plan. */
export const LIMITS = {
  /** PEM. This is enough for the CA that signed a certificate, but not for all that a machine trusts. */
  caPem: 65_536,
  image: 512,
  /** For services outside the cluster. A signed token, or a key in JSON, has a few thousand. */
  secret: 8_192,
  url: 2_048,
  /** The whole spec. A request is at most 1 MiB, and may hold three specs. */
  spec: 327_680,
} as const;

/** Seconds that a join token is valid. */
export const JOIN_TOKEN_LIFE = { min: 60, default: 3_600, max: 86_400 };

/** The message doesn't quote the text, which may be a secret. */
export function checkLength(text: string, most: number): string | undefined {
  if (text.length <= most) return undefined;
  return `it has ${text.length} characters, and at most ${most} are accepted`;
}

/** For secrets of services outside the cluster. */
export const checkSecret = (text: string): string | undefined => checkLength(text, LIMITS.secret);

/** For secret settings of Milvus. The message names the key, never the value. */
export function checkSecretConfig(config: Readonly<Record<string, string | null>>): string | undefined {
  const problems = Object.entries(config).map(([key, value]) => {
    const problem = value ? checkSecret(value) : "it has no value";
    return problem && `${key}: ${problem}`;
  });
  return problems.find((problem) => problem !== undefined);
}
