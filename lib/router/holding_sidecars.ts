/**
 * Makes the sidecars of a cluster skip refused records. Sidecars commit what holds their offsets
 * back, so each must know, or it would commit the same hold again.
 */
import { rawMethod } from "../../proto/service.ts";
import { checkpointService } from "../../proto/services.ts";
import { Code, ConveyorError, quote } from "../base/errors.ts";
import type { NamedState } from "../core/cluster/state/name_facts.ts";
import { sidecarsToAsk } from "../core/cluster/state/sidecar_reach.ts";
import type { Dial } from "../core/net/rpc/dial.ts";
import { hiddenName } from "../core/net/access/shown_sentences.ts";
import { askSidecars } from "./ask_sidecars.ts";
import type { HoldingSidecars } from "./handlers/checkpoint/checkpoint_handler.ts";
import { activityTimeoutMs } from "./limits.ts";

const method = rawMethod(checkpointService.methods.skipRefusedRecords);
const codec = checkpointService.methods.skipRefusedRecords.request;

/** The sidecars in the state. `dial` has the options to reach them. */
export function holdingSidecars(
  state: NamedState,
  dial: Dial,
): HoldingSidecars {
  return {
    skipRefused: async (skipped, reach) => {
      const asked = sidecarsToAsk(state, skipped.sourceId);
      const answers = await askSidecars(asked, {
        method,
        request: codec.encode(skipped),
        timeoutMs: activityTimeoutMs,
        dial,
      });
      for (const { sidecarId, answer } of answers) {
        if (!(answer instanceof ConveyorError) || hasEnded(answer)) {
          continue;
        }
        const sidecar = reach?.has(sidecarId) === false
          ? hiddenName
          : quote(sidecarId);
        throw new ConveyorError(
          Code.Unavailable,
          "Cannot skip refused records at sidecar " +
            `${sidecar}. Run the command again. Reason: ` +
            `${answer.message}`,
          { cause: answer },
        );
      }
    },
  };
}

/** A process that has ended has no holds. */
function hasEnded({ message }: ConveyorError): boolean {
  return /\bECONNREFUSED\b/.test(message);
}
