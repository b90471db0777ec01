/** Sets up the reads of a source inside the router. */
import { Code, ConveyorError } from "../../base/errors.ts";
import type { ReplicatedState } from "../cluster/consensus/replicated_state.ts";
import { type FlowOptions, resolveFlowOptions } from "../flow/flow_options.ts";
import { LocalAttempt, type LocalPull } from "./local_attempt.ts";
import type { LocalSource } from "./local_source.ts";
import type { Reread } from "./repairs.ts";
import type { PullPorts, PullTarget } from "./source_pull.ts";
import type { Assignment } from "./stored_assignment.ts";

interface LocalParts {
  readonly replicated: ReplicatedState;
  readonly flow: FlowOptions;
  readonly intake: PullPorts["intake"];
  readonly localSources: () => Iterable<LocalSource>;
}

export function localPull(
  { replicated, flow }: LocalParts,
  source: LocalSource,
  partition: number,
): LocalPull {
  return {
    source,
    bounds: resolveFlowOptions(flow).bounds,
    offset: async (signal) =>
      (await replicated.upToDate(signal)).position(source.sourceId, partition)
        ?.offset,
  };
}

/** Resolves when all records of the reread are settled. Rejects with DataLoss if the source no longer has them. */
export async function reread(
  parts: LocalParts,
  target: Assignment & Pick<PullTarget, "consumerId" | "inFlightMax">,
  { from, repair, fence, signal }: Reread,
): Promise<void> {
  const source = [...parts.localSources()]
    .find(({ sourceId }) => sourceId === target.sourceId);
  if (source === undefined || signal.aborted) throw interrupted();
  const attempt = new LocalAttempt(
    {
      ...target,
      url: source.url,
      ownership: { fence, ready: Promise.resolve() },
    },
    {
      ...localPull(parts, source, target.partition),
      until: "now",
      from,
      repair,
    },
    parts.intake,
    { draining: signal, closing: signal },
  );
  const running = attempt.run().finally(() => attempt.close());
  source.keepFor({ ended: running.catch(() => {}), hasRecords: false });
  await running;
  if (!attempt.hasReachedEnd || fence.isClosed) throw interrupted();
}

function interrupted(): ConveyorError {
  return new ConveyorError(Code.Unavailable, "The read was interrupted");
}
