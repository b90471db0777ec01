/** Keeps a router alone while a pipeline has a buffer on its disk. Another member could not read those records. */
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import type { ReplicatedState } from "../../core/cluster/consensus/replicated_state.ts";
import {
  hasLocalBuffer,
  toSharedBuffer,
} from "../../pipelines/plan/checks/buffer_checks.ts";
import { shownId } from "../../pipelines/plan/shown_ids.ts";
import { hostedPlans } from "../../pipelines/plan/stored_plan.ts";
import { keptNamesMax } from "../limits.ts";

/** A cluster that has got such a pipeline from a backup does not run it, and can still replace its members. */
export function requireRoomForMember(
  { state, metadata }: ReplicatedState,
): void {
  if (metadata.members.filter(({ removed }) => !removed).length > 1) return;
  const ids = hostedPlans(state.pipelines.list()).filter(hasLocalBuffer)
    .map(({ config }) => quote(shownId(config)));
  if (ids.length === 0) return;
  const more = ids.splice(keptNamesMax).length;
  const names = ids.join(", ") + (more > 0 ? ` and ${more} more` : "");
  throw new ConveyorError(
    Code.FailedPrecondition,
    `Cannot add a second router: the buffer of pipeline ${names} is on the disk of this one. For each, ${toSharedBuffer}`,
  );
}
