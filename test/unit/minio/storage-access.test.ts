import { storageAccess } from "../../../lib/daemon/forming/access";
import type { StepContext } from "../../../lib/daemon/forming/step";
import { bucketPolicy } from "../../../lib/minio/policy";
import type { HttpAnswer } from "../../../lib/util/http";
import { FakeMinio } from "../../../lib/minio/fake";
import { SECRETS, specOf } from "./support";

const YES = { status: 200, body: "" };
const xml = (status: number, code: string): HttpAnswer => ({
  status,
  body: `<?xml version="1.0"?><Error><Code>${code}</Code><Message>no</Message></Error>`,
});

function context(answer: (request: string) => HttpAnswer | Error, self = "peer-2") {
  const http = new FakeMinio(answer);
  const spec = specOf({ peers: ["peer-1", "peer-2"], drivesPerPeer: 2 });
  const ctx = {
    spec,
    secrets: SECRETS,
    identity: { name: self },
    adapters: { http },
  } as unknown as StepContext;
  return { http, ctx };
}

/** A MinIO where everything is already set up. */
const granted = (request: string): HttpAnswer => {
  if (request === "PUT /vectors") return xml(409, "BucketAlreadyOwnedByYou");
  if (request.endsWith("/info-canned-policy"))
    return { status: 200, body: JSON.stringify(bucketPolicy("vectors")) };
  if (request.endsWith("/user-info")) return { status: 200, body: '{"policyName":"only-vectors"}' };
  return YES;
};

test("is done once Milvus' user can list its bucket through the peer's own node", async () => {
  const { http, ctx } = context(() => YES);
  expect(await storageAccess.isDone(ctx)).toBe(true);
  expect(http.signers).toEqual(["milvus"]);
  expect(http.requests[0]!.url).toBe("https://198.18.0.12:9000/vectors?list-type=2&max-keys=1");
});

test("isn't done while the user, its rights or the bucket are missing", async () => {
  for (const answer of [xml(403, "InvalidAccessKeyId"), xml(403, "AccessDenied"), xml(404, "NoSuchBucket")]) {
    expect(await storageAccess.isDone(context(() => answer).ctx)).toBe(false);
  }
});

test("doesn't write the policy and the user again if they are right", async () => {
  const { http, ctx } = context(granted, "peer-3");
  await storageAccess.run(ctx);
  const written = http.requests.filter(({ method }) => method !== "GET").map(({ url }) => url);
  expect(written).toEqual(["https://198.18.0.11:9000/vectors"]);
});

test("fails if the bucket belongs to somebody else", async () => {
  const { ctx } = context(() => xml(409, "BucketAlreadyExists"));
  await expect(storageAccess.run(ctx)).rejects.toThrow(
    "MinIO on peer-2: PUT /vectors returned 409: BucketAlreadyExists: no",
  );
});

test("does nothing if objects are stored outside the cluster", async () => {
  const { http, ctx } = context(() => new Error("nobody asks"));
  const outside = { ...ctx, spec: { ...ctx.spec, storage: { kind: "s3" } } } as unknown as StepContext;
  expect(await storageAccess.isDone(outside)).toBe(true);
  await storageAccess.run(outside);
  expect(http.requests).toHaveLength(0);
});
