import { z } from "zod";
import { drift } from "./replies";
import { clusterSpec as spec, formRequest } from "./requests";

const drifts: z.ZodType<readonly z.infer<typeof drift>[]> = z.array(drift).max(1_000);

export const repairRequest = formRequest.omit({ restoreFrom: true, allowUnencrypted: true }).extend({
  generation: z.int().positive().describe("of the current spec"),
  drift: drifts.describe("what is missing on this peer, from GET /drift"),
});

export const changeParams = z.strictObject({
  from: spec.describe("The current spec, for which the change was planned"),
  to: spec.describe("The spec that is wanted"),
  unfinished: spec
    .optional()
    .describe(
      "The target of a change that has not ended, as GET /spec reports it; the new change continues or undoes it",
    ),
  drift: drifts.optional().describe("Differences from `from` that GET /drift reports; the change fixes them"),
});
