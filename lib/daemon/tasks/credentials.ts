import { z } from "zod";
import type { CertificateRequests, StagedSecrets } from "../../api/wire";
import { renewedCertificates, stagedSecrets } from "../../api/schemas/requests";
import { nothing, type Nothing, type PeerTask } from "./task";

const recordedToken = z.strictObject({
  generation: z.number().int().positive(),
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
});

/** Uses the bearer token that the leader has recorded, if this peer has not learned it from etcd already. */
export const adoptToken: PeerTask<z.infer<typeof recordedToken>, { generation: number }> = {
  name: "adopt-token",
  params: recordedToken,
  run: async (record, { token }) => {
    await token.adopt(record);
    return { generation: token.current.generation };
  },
};

/** Reports which token this peer uses, as the number of rotations. */
export const reportToken: PeerTask<Nothing, { generation: number }> = {
  name: "report-token",
  params: nothing,
  run: async (_, { token }) => ({ generation: token.current.generation }),
};

/** Reports when this peer's certificates expire, with certificate requests for its own keys. */
export const reportCertificates: PeerTask<Nothing, CertificateRequests> = {
  name: "report-certificates",
  params: nothing,
  run: (_, { certificates }) => certificates.requests(),
};

export const installCertificates: PeerTask<z.infer<typeof renewedCertificates>, void> = {
  name: "install-certificates",
  params: renewedCertificates,
  run: (renewed, { certificates }) => certificates.install(renewed),
};

/** Renews this peer's certificates with its own CA key, however long they are still valid. */
export const renewOwnCertificates: PeerTask<Nothing, void> = {
  name: "renew-own-certificates",
  params: nothing,
  run: (_, { certificates }) => certificates.renew(true),
};

/** Keeps the new secrets of a change until they are needed. They only travel over mutual TLS, and no record of the job has them. */
export const takeSecrets: PeerTask<StagedSecrets, void> = {
  name: "take-secrets",
  params: stagedSecrets,
  run: (given, { stage }) => stage(given),
};

/** Forgets the new secrets, because the change was rolled back. */
export const forgetSecrets: PeerTask<Pick<StagedSecrets, "of">, void> = {
  name: "forget-secrets",
  params: stagedSecrets.pick({ of: true }),
  run: ({ of }, { forget }) => forget(of),
};
