// Pure
/** What a sidecar knows about names. If it passes a caller's token on, a router checks that call again with all facts. */
import type { PipelineAssignment } from "../../proto/messages/sidecar.ts";
import { type NameFacts, noFacts } from "../core/net/access/reach.ts";

export function factsOfPod(
  assignments: () => readonly PipelineAssignment[],
): NameFacts {
  return {
    ...noFacts,
    presentIds: (id) =>
      assignments().filter(({ pipelineId }) => pipelineId === id)
        .map(({ config }) => config?.shownId ?? id),
  };
}
