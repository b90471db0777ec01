import { assertThrows } from "@std/assert";
import { InvariantViolation } from "../../../../../lib/base/invariant.ts";
import {
  checkTransition,
  type InquiryRound,
  type InquiryState,
} from "../../../../../lib/records/flow/stages/inquiry_state.ts";
import {
  bufferOf,
  recordsOf,
} from "../../../../fixtures/flow/record_buffers.ts";

const instanceId = "archive-1";
const retrying: InquiryState = { kind: "retrying" };
const testing: InquiryState = {
  kind: "testing",
  instanceId,
  position: 1,
  others: [],
};
const round: InquiryRound = {
  suspects: Uint32Array.of(0),
  isOfQuota: false,
  isUnordered: false,
  mayBeLate: false,
  mayShareWait: true,
  failures: [{ instanceId, ms: 0, refusedMs: undefined, proofs: 0 }],
};

function assertForbidden(...step: Parameters<typeof checkTransition>): void {
  assertThrows(() => checkTransition(...step), InvariantViolation);
}

Deno.test("An inquiry tests only after a failure", () => {
  checkTransition(retrying, testing, round);
  assertForbidden(retrying, testing, { ...round, failures: [] });
});

Deno.test("An inquiry confirms only after a test", () => {
  const confirming: InquiryState = { kind: "confirming", instanceId };
  checkTransition(testing, confirming, round);
  assertForbidden(retrying, confirming, round);
});

Deno.test("An inquiry repeats no finished record in an ordered lane", () => {
  const witnessing: InquiryState = {
    kind: "witnessing",
    instanceId,
    witness: [bufferOf(recordsOf(1)), 0],
  };
  checkTransition(retrying, witnessing, { ...round, isUnordered: true });
  assertForbidden(retrying, witnessing, round);
});
