/**
 * Stops a copy of a data directory before its node starts. So it runs no pipeline beside its original,
 * and sends no Hello. A directory that has once seen its
 * original keeps a note of that, and does not take the original's place during a later outage.
 */
import { systemClock } from "../../base/clock.ts";
import { log } from "../../base/log.ts";
import { pause } from "../../base/pause.ts";
import { storedMembers } from "../../core/cluster/consensus/stored_members.ts";
import { commandLevel } from "../../core/cluster/state/command_levels.ts";
import {
  readFile,
  replaceFile,
} from "../../core/cluster/store/replace_file.ts";
import { StorageError } from "../../core/cluster/store/storage_error.ts";
import type { RaftStore } from "../../core/cluster/store/store.ts";
import { storeFile } from "../../core/cluster/store/store_file.ts";
import type { ConnectOptions } from "../../core/net/channel_options.ts";
import { Arrival } from "../members/arrival.ts";
import { openWaitingPorts, seatOf } from "../members/find_cluster.ts";
import type { Seat } from "../members/greeting.ts";
import { ownAddressOf, type ResolvedRouterOptions } from "../router_options.ts";
import { askStatus } from "./ask_status.ts";
import { moveElections } from "./limits.ts";
import {
  type Answers,
  isSameAddress,
  type Mover,
  moveStep,
} from "./move_step.ts";
import { noteOf } from "./second_clusters.ts";

/** Resolves when the node may start. At the address that its directory knows, that is at once. */
export async function refuseCopy(
  options: ResolvedRouterOptions,
  store: RaftStore,
  signal: AbortSignal,
): Promise<void> {
  const { dataDir, founders, dial } = options, { identity } = store;
  const address = ownAddressOf(options);
  if (address === "") return;
  const members = await storedMembers(store, commandLevel);
  const home = members.get(identity.nodeId)?.address;
  if (!home || isSameAddress(home, address)) return;
  if (await readFile(`${dataDir}/copy`) === noteOf(store)) {
    throw copyError(dataDir, store, home);
  }
  const seat = seatOf(options, signal);
  const own: Mover = {
    ...identity,
    run: seat.run,
    address,
    home,
    others: members.list().filter(({ id, removed }) =>
      !removed && id !== identity.nodeId
    ),
    named: [...founders, ...options.members.map((it) => it.address)].filter((
      url,
    ) => url !== address),
  };
  const arrival = new Arrival(seat, commandLevel, true);
  await using _ports = await openWaitingPorts(options, arrival);
  const endMs = systemClock.monotonicMs() + moveElections * seat.electionMs;
  for (;; await pause(seat.electionMs, signal)) {
    const hasWaited = systemClock.monotonicMs() >= endMs;
    const step = moveStep(own, await ask(own, seat, dial, signal), hasWaited);
    signal.throwIfAborted();
    if (step.kind === "start") return;
    if (step.kind === "copy") throw noteCopy(dataDir, store, home);
    if (step.reason === arrival.reason) continue;
    arrival.reason = step.reason;
    log.info("Waiting before a start at a new address", {
      reason: step.reason,
    });
  }
}

/** Notes that the directory is a copy of the router at `home`. Returns the error with which it stops. */
function noteCopy(
  directory: string,
  store: RaftStore,
  home: string,
): StorageError {
  try {
    replaceFile(`${directory}/copy`, noteOf(store));
  } catch (error) {
    log.warn('Cannot write the file "copy"', { error });
  }
  return copyError(directory, store, home);
}

async function ask(
  { home, others, named }: Mover,
  seat: Seat,
  dial: ConnectOptions,
  signal: AbortSignal,
): Promise<Answers> {
  const askAll = async (urls: readonly string[]) => {
    const all = await Promise.all(
      urls.map((url) => askStatus(url, dial, signal)),
    );
    return all.filter((status) => status !== undefined);
  };
  const [atHome, statuses, atNamed] = await Promise.all([
    seat.port.greet(home, { member: "" }).catch(() => undefined),
    askAll([home, ...others.map(({ address }) => address)]),
    askAll(named),
  ]);
  return { atHome, statuses, atNamed };
}

function copyError(
  directory: string,
  { identity }: RaftStore,
  home: string,
): StorageError {
  return new StorageError(
    "otherNode",
    `Cannot use ${
      storeFile(directory).place
    }: it is a copy of node ${identity.nodeId}, which was found running at ${home}. ` +
      "Test a backup in a network that reaches neither the cluster nor its sources and targets. " +
      'If the original is gone for good, remove the file "copy" from the directory',
  );
}
