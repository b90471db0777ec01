/** A rename can give a pipeline to another team. So each change of a pipeline checks the open streams again. */
import type { ReplicatedState } from "../core/cluster/consensus/replicated_state.ts";
import type { StateEvent } from "../core/cluster/state/types.ts";
import type { Guard } from "../core/net/access/guard.ts";
import { isBehind } from "./pipeline_supervisor.ts";

export function followRenames(
  { metadata }: ReplicatedState,
  guard: Pick<Guard, "checkNames">,
): { close(): Promise<void> } {
  const closing = new AbortController();
  const { signal } = closing;
  const isWanted = ({ kind }: StateEvent) => kind === "pipelineChanged";
  const follow = async (): Promise<void> => {
    while (!signal.aborted) {
      guard.checkNames();
      try {
        const events = metadata.watch(metadata.appliedIndex, signal, isWanted);
        for await (const _ of events) guard.checkNames();
        return;
      } catch (error) {
        if (!isBehind(error)) return;
      }
    }
  };
  const following = follow();
  return {
    close() {
      closing.abort();
      return following;
    },
  };
}
