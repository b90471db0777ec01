/** Starts the parts of a router that only its services need. */
import { FileBackups } from "../../core/cluster/backup/file_backups.ts";
import { ClusterTraces } from "../status/cluster_traces.ts";
import type { ReachablePort } from "../handlers/cluster/cluster_handler.ts";
import { TailHandler } from "../handlers/admin/tail_handler.ts";
import { holdingSidecars } from "../holding_sidecars.ts";
import { getBlocked } from "../dead_letters/blocked_record.ts";
import { LetterReplays } from "../dead_letters/letter_replays.ts";
import { RunningReplays } from "../dead_letters/running_replays.ts";
import { setAside } from "../dead_letters/set_aside.ts";
import { PublicServices } from "../public_services.ts";
import { requireRoomForMember } from "../members/local_buffers.ts";
import type { ResolvedRouterOptions } from "../router_options.ts";
import type { StartedNode } from "./start_node.ts";
import type { StartedRecords } from "./start_records.ts";

export async function startServices(
  { dataDir, dial, guard, local }: ResolvedRouterOptions,
  node: StartedNode,
  records: StartedRecords,
  reachable: ReachablePort,
): Promise<PublicServices> {
  const { state } = node.replicated;
  const { flow, letters, supervisor } = records;
  return new PublicServices({
    ...node,
    ...records,
    plaintextRule: guard.plaintextRule,
    replays: new LetterReplays(state, flow),
    runningReplays: local ? undefined : await RunningReplays.open(dataDir),
    setAside: (...call) => setAside({ ...node, flow, dial }, ...call),
    getBlocked: (...call) => getBlocked({ ...node, flow, dial }, ...call),
    tails: new TailHandler(flow.taps, node, dial),
    traces: new ClusterTraces({ ...node, flow, letters, dial }),
    sidecars: holdingSidecars(state, dial),
    reachable: {
      openFor: (...request) => {
        requireRoomForMember(node.replicated);
        return reachable.openFor(...request);
      },
    },
    backups: await FileBackups.open(`${dataDir}/backups`),
    messageBytesMax: local ? Infinity : dial.messageBytesMax,
    caughtUp: () => supervisor.caughtUp(),
  });
}
