import type { ClusterSecrets } from "../../../lib/cluster/secrets";
import { MinioAdapter } from "../../../lib/minio/adapter";
import type { HttpAnswer } from "../../../lib/util/http";
import { FakeMinio } from "../../../lib/minio/fake";
import { SECRETS, specOf } from "./support";

const spec = specOf({ peers: ["peer-1", "peer-2"], drivesPerPeer: 2 });
const OLD: ClusterSecrets = { ...SECRETS, minioRootUser: "old-root" };
const YES: HttpAnswer = { status: 200, body: "" };
const no = (status: number, Code: string): HttpAnswer => ({ status, body: JSON.stringify({ Code }) });

/** A MinIO that accepts only this root user. */
function knowing(root: string, answer: HttpAnswer = YES): FakeMinio {
  const http: FakeMinio = new FakeMinio(() =>
    http.signers.at(-1) === root ? answer : no(403, "InvalidAccessKeyId"),
  );
  return http;
}

test.each([SECRETS.minioRootUser, OLD.minioRootUser])(
  "finds out that the root user is %s, and remembers it",
  async (root) => {
    const http = knowing(root);
    const access = new MinioAdapter(http, spec, SECRETS, [OLD]);
    await access.removeUser("peer-1", "milvus-1");
    await access.removeUser("peer-1", "milvus-2");
    expect(http.signers.slice(-2)).toEqual([root, root]);
    expect(http.requests.length).toBeLessThanOrEqual(3);
  },
);

test("reports MinIO's own error if it accepts neither root user", async () => {
  const access = new MinioAdapter(knowing("somebody"), spec, SECRETS, [OLD]);
  await expect(access.removeUser("peer-1", "milvus-1")).rejects.toThrow(
    /^MinIO on peer-1: DELETE \/minio\/admin\/v3\/remove-user returned 403: InvalidAccessKeyId/,
  );
});

test("doesn't fail if the user is already gone", async () => {
  const http = knowing(SECRETS.minioRootUser, no(404, "XMinioAdminNoSuchUser"));
  await new MinioAdapter(http, spec, SECRETS).removeUser("peer-1", "milvus-1");
});
