import { ownHealth } from "../../../lib/daemon/status/own-health";

const trouble = { reason: "no member responds", sinceMs: 12_400 };

test("a member without etcd is degraded, and says for how long", () => {
  expect(ownHealth("member", "done", trouble)).toEqual({
    status: "degraded",
    state: "member",
    reason: "etcd has not responded for 12 s: no member responds",
  });
  expect(ownHealth("member", "done", undefined)).toEqual({ status: "ok", state: "member" });
});

test("a peer that is forming a cluster is not degraded while etcd isn't up yet", () => {
  expect(ownHealth("forming", "running", trouble)).toEqual({ status: "ok", state: "forming" });
  expect(ownHealth("unjoined", "idle", undefined)).toEqual({ status: "ok", state: "unjoined" });
});

test("the public health doesn't say why forming failed", () => {
  expect(ownHealth("forming", "failed", trouble).reason).toBe("forming failed: see GET /form");
});
