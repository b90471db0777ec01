/**
 * Applies membership changes. A change takes effect when it is applied, at the same index on every
 * node. After that, a leader may find more committed entries. It begins to probe new members, and
 * steps down if it was removed.
 */
import { invariant } from "../../../base/invariant.ts";
import type { ConfChange, ConfState } from "./types.ts";
import type { Core } from "./core.ts";
import { commit, releaseReads } from "./leader.ts";
import { nextMembership } from "./membership.ts";
import { maybeSendAppend } from "./replication.ts";

/** Applies a committed change, and returns the new membership. */
export function reconfigure(core: Core, change: ConfChange): ConfState {
  const { tracker, log } = core;
  const next = nextMembership(core.appliedMembership, change);
  invariant(!("rule" in next), "a committed membership change is impossible");
  core.appliedMembership = next;
  // The snapshot that is being installed already has a later membership.
  if (log.unstable.snapshot !== undefined) return next;
  tracker.change(next, Math.max(log.lastIndex(), 1));
  if (core.role === "leader") settle(core);
  return next;
}

function settle(core: Core): void {
  const { tracker } = core;
  const own = tracker.get(core.id);
  if (own === undefined || own.learner) {
    if (core.config.stepDownOnRemoval) core.becomeFollower(core.term, 0);
    return;
  }
  if (!commit(core)) {
    for (const id of tracker.ids) {
      if (id !== core.id) maybeSendAppend(core, id, false);
    }
  }
  if (!tracker.isVoter(core.leadTransferee)) core.abortTransfer();
  releaseReads(core);
}
