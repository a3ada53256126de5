/** In the format of AWS' IAM policies, which MinIO uses. */
export interface Policy {
  readonly Version: "2012-10-17";
  readonly Statement: readonly Statement[];
}

interface Statement {
  readonly Effect: "Allow" | "Deny";
  readonly Action: readonly string[];
  /** MinIO accepts none for actions of its admin API. */
  readonly Resource?: readonly string[];
  /** Ours have none of these three, but they change what a statement means (policy.Statement, minio/pkg v3.1.3). */
  readonly NotAction?: unknown;
  readonly NotResource?: unknown;
  readonly Condition?: unknown;
}

export function policyName(bucket: string): string {
  return `only-${bucket}`;
}

/** Allows using one bucket, but not creating, configuring or removing it. */
export function bucketPolicy(bucket: string): Policy {
  const arn = `arn:aws:s3:::${bucket}`;
  return {
    Version: "2012-10-17",
    Statement: [
      { Effect: "Allow", Action: ON_BUCKET, Resource: [arn] },
      { Effect: "Allow", Action: ON_OBJECTS, Resource: [`${arn}/*`] },
      // Otherwise every user could change its own password, and create keys that stay valid when it is replaced.
      { Effect: "Deny", Action: ["admin:*"] },
    ],
  };
}

const ON_BUCKET = ["s3:GetBucketLocation", "s3:ListBucket", "s3:ListBucketMultipartUploads"];

const ON_OBJECTS = [
  "s3:GetObject",
  "s3:PutObject",
  "s3:DeleteObject",
  "s3:AbortMultipartUpload",
  "s3:ListMultipartUploadParts",
];

/** Whether both allow and deny the same. MinIO changes the order of lists. */
export function samePolicy(a: Policy, b: Policy): boolean {
  return canonical(a) === canonical(b);
}

function canonical({ Statement }: Policy): string {
  const statements = Statement.map(({ Effect, Action, Resource = [], NotAction, NotResource, Condition }) =>
    JSON.stringify([Effect, [...Action].sort(), [...Resource].sort(), NotAction, NotResource, Condition]),
  );
  return statements.sort().join();
}
