/**
 * Finds the identity of a router that has founders. A data directory keeps its own. Without one, the
 * router waits with its Raft port and its health checks open, until it may found a cluster or a
 * leader has taken it in.
 */
import { foundingService, raftService } from "../../../proto/services.ts";
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError, hasCode } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { systemScheduler } from "../../base/scheduler.ts";
import { foundingId } from "../../core/cluster/consensus/lineage.ts";
import { commandLevel } from "../../core/cluster/state/command_levels.ts";
import { holdDirectory } from "../../core/cluster/store/held_directory.ts";
import { StorageError } from "../../core/cluster/store/storage_error.ts";
import { storedIdentity } from "../../core/cluster/store/stored_identity.ts";
import { guardedServer } from "../../core/net/access/guarded_server.ts";
import { putAside } from "../recovery/aside.ts";
import { waitingWordMs } from "../limits.ts";
import { firstState, joinedAs, type Membership } from "./membership.ts";
import {
  ownAddressOf,
  type ResolvedRouterOptions,
  socketsOf,
} from "../router_options.ts";
import { Arrival } from "./arrival.ts";
import { foundingCalls } from "./founding_calls.ts";
import type { Seat } from "./greeting.ts";

/** `signal` ends its calls. */
export function seatOf(
  options: ResolvedRouterOptions,
  signal: AbortSignal,
): Seat {
  const { founders, consensus, dial } = options;
  return {
    address: ownAddressOf(options),
    founders,
    run: crypto.randomUUID(),
    electionMs: consensus.electionTicks * consensus.tickMs,
    port: foundingCalls(dial, signal),
    timers: systemScheduler,
  };
}

/**
 * True if the cluster refuses a data directory for good: its node was removed, its log has lost
 * entries, or another directory has its id. It can join again under a new id.
 */
export function isShutOut(error: unknown): error is ConveyorError {
  return hasCode(
    error,
    Code.FailedPrecondition,
    Code.DataLoss,
    Code.AlreadyExists,
  ) &&
    !(error instanceof StorageError);
}

/** With `wasShutOut`, the old identity is dropped, but only after a leader has given a new one. */
export async function findCluster(
  options: ResolvedRouterOptions,
  wasShutOut: boolean,
  signal: AbortSignal,
): Promise<Membership> {
  const { dataDir } = options;
  const stored = await storedIdentity(dataDir);
  if (stored && !wasShutOut) return { identity: stored };
  await using open = new AsyncDisposableStack();
  const directory = open.use(await holdDirectory(dataDir));
  const seat = seatOf(options, signal);
  const arrival = new Arrival(seat, commandLevel, wasShutOut);
  open.use(await openWaitingPorts(options, arrival));
  let nextWordMs = systemClock.monotonicMs() + waitingWordMs;
  log.info("Looking for the cluster", { founders: seat.founders.join() });
  const joined = await arrival.find(signal, () => {
    if (systemClock.monotonicMs() < nextWordMs) return;
    nextWordMs += waitingWordMs;
    log.warn("Waiting for the cluster", { reason: arrival.reason });
  });
  if (wasShutOut) await putAside(dataDir);
  await directory.dropStore();
  if (joined) {
    const { clusterId, nodes } = joined, nodeId = Number(joined.nodeId);
    log.info("Joined the cluster", { clusterId, node: nodeId });
    const membership = joinedAs({ clusterId, nodeId }, nodes);
    return stored && foundingId(stored.clusterId) === foundingId(clusterId)
      ? { ...membership, formerId: stored.nodeId }
      : membership;
  }
  const identity = { clusterId: crypto.randomUUID(), nodeId: 1 };
  log.info("Founding a cluster", { clusterId: identity.clusterId });
  return { identity, first: firstState([{ id: 1, address: seat.address }]) };
}

/** Answers other routers and health checks for a router whose node has not started. */
export async function openWaitingPorts(
  options: ResolvedRouterOptions,
  arrival: Pick<Arrival, "greet" | "reason">,
): Promise<AsyncDisposable> {
  const { guard, raftAddr, httpAddr } = options;
  await using open = new AsyncDisposableStack();
  const server = guardedServer(guard);
  open.defer(() => server.close(0));
  server.add(foundingService, { greet: (request) => arrival.greet(request) });
  server.add(raftService, { exchange: noMember });
  await server.listen(
    raftAddr,
    "raftAddr",
    await socketsOf(options, "raftAddr"),
  );
  if (httpAddr !== "") {
    const unready = () => `the router waits for its cluster: ${arrival.reason}`;
    const content = { metrics: [], unready };
    const sockets = await socketsOf(options, "httpAddr");
    open.use(await guard.listenHttp(httpAddr, content, sockets));
  }
  return open.move();
}

/** Members dial their former peer at this address. They try again after Unavailable, without an alarm. */
function noMember(): never {
  const text = "Cannot take the stream: this router is no member yet";
  throw new ConveyorError(Code.Unavailable, text);
}
