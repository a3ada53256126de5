import { bucketPolicy, policyName, samePolicy, type Policy } from "../../../lib/minio/policy";

test("allows access to one bucket and its objects, and nothing else", () => {
  expect(policyName("vectors")).toBe("only-vectors");
  expect(bucketPolicy("vectors")).toEqual({
    Version: "2012-10-17",
    Statement: [
      {
        Effect: "Allow",
        Action: ["s3:GetBucketLocation", "s3:ListBucket", "s3:ListBucketMultipartUploads"],
        Resource: ["arn:aws:s3:::vectors"],
      },
      {
        Effect: "Allow",
        Action: [
          "s3:GetObject",
          "s3:PutObject",
          "s3:DeleteObject",
          "s3:AbortMultipartUpload",
          "s3:ListMultipartUploadParts",
        ],
        Resource: ["arn:aws:s3:::vectors/*"],
      },
      { Effect: "Deny", Action: ["admin:*"] },
    ],
  });
});

const changed = (change: (policy: { Statement: { Action: string[]; Effect: string }[] }) => void): Policy => {
  const copy = JSON.parse(JSON.stringify(bucketPolicy("vectors"))) as never;
  change(copy);
  return copy;
};

test("policies are the same if only the order differs", () => {
  const other = changed(({ Statement }) => {
    Statement.reverse();
    Statement.forEach((s) => s.Action.reverse());
  });
  expect(samePolicy(bucketPolicy("vectors"), other)).toBe(true);
});

test.each([
  ["an action is added", changed((p) => p.Statement[1]!.Action.push("s3:PutBucketPolicy"))],
  ["an action is missing", changed((p) => p.Statement[0]!.Action.pop())],
  ["a denied action is allowed", changed((p) => (p.Statement[2]!.Effect = "Allow"))],
  ["a statement is missing", changed((p) => p.Statement.pop())],
  [
    "a statement has a condition",
    changed((p) =>
      Object.assign(p.Statement[2]!, { Condition: { Bool: { "aws:SecureTransport": [false] } } }),
    ),
  ],
  ["the bucket is different", bucketPolicy("vectors2")],
])("policies differ if %s", (_, other) => {
  expect(samePolicy(bucketPolicy("vectors"), other)).toBe(false);
});
