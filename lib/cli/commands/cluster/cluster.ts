/** The commands for the services and nodes of a cluster. */
import {
  hostInUrl,
  isLoopback,
  routerUrl,
} from "../../../base/address_forms.ts";
import {
  asConveyorError,
  Code,
  hasCode,
  invalidArgument,
} from "../../../base/errors.ts";
import {
  previousRelease,
  previousVersion,
} from "../../../core/cluster/state/command_levels.ts";
import type { WayBack } from "../../../../proto/messages/router.ts";
import { schema } from "../../../../proto/schema.ts";
import type { ClusterClient } from "../../../../clients/cluster_client.ts";
import { type Form, writeForm } from "../../../../clients/forms/write_form.ts";
import type { Call } from "../../command.ts";
import { noteAlert } from "../../each_router.ts";
import { type Column, fieldAt, rowsOf } from "../../output.ts";

const serviceType = schema.lookupType("conveyor.registry.RegisteredService");
const clusterType = schema.lookupType(
  "conveyor.router.GetClusterStatusResponse",
);

const serviceColumns: readonly Column[] = [
  ["ID", "identity.service_id"],
  ["NAME", "identity.name"],
  ["TYPE", "identity.service_type"],
  [
    "ADDRESS",
    (form) =>
      fieldAt(form, "endpoint")
        ? `${fieldAt(form, "endpoint.host")}:${fieldAt(form, "endpoint.port")}`
        : "",
  ],
  ["HEALTH", "health.status"],
  ["GROUP", "identity.group_id"],
  ["PARTITIONS", "assigned_partitions"],
  ["LAST HEARTBEAT", "last_heartbeat"],
];
const nodeColumns: readonly Column[] = [
  ["NODE", "node_id"],
  ["ADDRESS", "address"],
  ["ROLE", "role"],
  ["HEALTHY", "healthy"],
  ["MATCH", "match_index"],
];
export async function services({ session, show }: Call): Promise<void> {
  await using registry = await session.registry();
  const found = await registry.listServices({
    includeUnhealthy: true,
    includePods: true,
  });
  const forms = found.map((each) => writeForm(serviceType, each, true));
  const columns = [...serviceColumns];
  if (forms.some(tlsText)) columns.push(["TLS", tlsText]);
  if (found.some(({ load }) => load)) columns.push(["LOAD", loadText]);
  show({ forms, table: () => rowsOf(columns, forms) });
}

/** Empty for plain text on loopback, which no other machine sees. */
function tlsText(form: Form): string {
  if (fieldAt(form, "endpoint.use_tls")) return "yes";
  const host = fieldAt(form, "endpoint.host");
  return !host || isLoopback(hostInUrl(`${host}`)) ? "" : "no";
}

function loadText(form: Form): string {
  if (!fieldAt(form, "load")) return "";
  const shown = (name: string, factor = 1): number =>
    Math.round(Number(fieldAt(form, `load.${name}`) ?? 0) * factor);
  return [
    `cpu ${shown("cpu_usage", 100)}%`,
    `memory ${shown("memory_usage", 100)}%`,
    `${shown("active_requests")} active`,
    `${shown("queue_depth")} queued`,
  ].join(", ");
}

export async function nodes(
  { session, flags, show, note }: Call,
): Promise<void> {
  await using admin = await session.admin();
  const status = await admin.clusterStatus();
  noteAlert(status, note);
  const form = writeForm(clusterType, status, true);
  const rows = fieldAt(form, "nodes") as Form[];
  const noteOf = (row: Form) => nodeNote(row, rows);
  const notes: Column[] = rows.some(noteOf) ? [["NOTE", noteOf]] : [];
  show({ forms: form, table: () => rowsOf([...nodeColumns, ...notes], rows) });
  const isTable = (flags.text("output") ?? "table") === "table";
  if (!isTable) return;
  // Scripts count the lines of the table, so these lines go to standard error.
  const { nodeId, version, wayBack } = status;
  if (version) note(`Router ${nodeId} has version ${version}`);
  if (wayBack) note(wayBackText(wayBack));
}

/** Only the leader knows who answers. The cluster removes a router without a vote by itself, if its note says so. */
export function nodeNote(node: Form, all: readonly Form[]): string {
  const note = `${fieldAt(node, "note") ?? ""}`;
  const hasLeader = all.some((each) =>
    fieldAt(each, "role") === "leader" && fieldAt(each, "healthy")
  );
  const leaves = note !== "" && fieldAt(node, "role") === "learner";
  if (fieldAt(node, "healthy") || !hasLeader || leaves) return note;
  const step = `if it is gone for good, run "conveyor nodes remove ${
    fieldAt(node, "node_id")
  }"`;
  return note ? `${note}; ${step}` : step;
}

/** No router knows whether its cluster was upgraded, so both sentences hold for a new cluster too. */
export function wayBackText({ release, possible, reason }: WayBack): string {
  const name = release === previousRelease.commit
    ? `Version ${previousVersion}`
    : `Release ${release}`;
  return possible
    ? `${name} can run this cluster too`
    : `${name} cannot run this cluster${reason && `: ${reason}`}`;
}

/** A new node gets no vote yet: it would count as a voter before it has the log. */
export async function addNode({ session, say, words }: Call): Promise<void> {
  const nodeId = nodeIdOf(words[0]!);
  const address = routerUrl("ADDRESS", words[1]!, "http");
  await using cluster = await session.cluster();
  await cluster.addNode({ nodeId, address, learner: true });
  say(`node ${nodeId} added without a vote; give it one with "nodes promote"`);
}

export async function promoteNode(
  { session, say, words }: Call,
): Promise<void> {
  const nodeId = nodeIdOf(words[0]!);
  await using cluster = await session.cluster();
  await cluster.promoteLearner(nodeId);
  say(`node ${nodeId} has a vote`);
}

export async function removeNode(call: Call): Promise<void> {
  const { session, say, words, flags } = call;
  const nodeId = nodeIdOf(words[0]!);
  const loseDeadLetters = flags.isSet("lose-dead-letters");
  await using cluster = await session.cluster();
  await requireRightToRemove(cluster);
  await moveLetters(call, nodeId, loseDeadLetters);
  // A removal needs no right to read pipelines.
  const stranded = await strandedStages(call, nodeId).catch(() => []);
  await cluster.removeNode(nodeId, { loseDeadLetters });
  for (const warning of stranded) call.note(warning);
  say(`node ${nodeId} removed`);
}

/** More roles may move dead letters than remove a node. No node has the id 0, and routers check the role first. */
async function requireRightToRemove(cluster: ClusterClient): Promise<void> {
  await cluster.removeNode(0n).catch((error) => {
    if (!hasCode(error, Code.InvalidArgument)) throw error;
  });
}

/** A warning for each stage that no router runs without this node. */
async function strandedStages(
  { session }: Call,
  nodeId: bigint,
): Promise<string[]> {
  await using cluster = await session.cluster();
  await using admin = await session.admin();
  const others = (await cluster.status()).nodes.filter((node) =>
    node.nodeId !== nodeId
  );
  return (await admin.describePipelines()).flatMap(({ config, status }) => {
    const excluded = status.excludedRouters.filter((each) =>
      each.nodeId !== nodeId
    );
    return [...Map.groupBy(excluded, (each) => each.stageId)]
      .filter(([, routers]) => routers.length === others.length)
      .map(([stageId, [first]]) =>
        `Warning: no other router runs stage "${stageId}" of pipeline "${config.id}", so its records wait: ${
          first!.reason
        }`
      );
  });
}

/** The leader moves them too, but this call has no timeout. */
async function moveLetters(
  { session, say, note }: Call,
  nodeId: bigint,
  mayLose: boolean,
): Promise<void> {
  const moved = new Map<bigint, bigint>();
  await using letters = await session.letters();
  try {
    for await (const { nodeId: to, count } of letters.move(nodeId)) {
      moved.set(to, (moved.get(to) ?? 0n) + count);
    }
    await letters.stats({ nodeId }).catch(async () => {
      const holders = await letters.holders();
      const { count } = holders.find((each) => each.nodeId === nodeId) ?? {};
      note(
        count
          ? `Node ${nodeId} does not answer, so another router adopts the spares of its dead letters`
          : `Warning: node ${nodeId} does not answer, and has reported no dead letters. If it has some without a spare, they are lost`,
      );
    });
  } catch (error) {
    const { code, message } = asConveyorError(error);
    if (code === Code.FailedPrecondition && mayLose) {
      note(
        `Warning: dead letters are lost; "conveyor gaps" lists them. ${message}`,
      );
    } else if (code !== Code.NotFound) throw error;
  } finally {
    for (const [to, count] of moved) {
      say(`${count} dead letters moved to node ${to}`);
    }
  }
}

export async function transferLead(
  { session, say, words }: Call,
): Promise<void> {
  const nodeId = words[0] === undefined ? 0n : nodeIdOf(words[0]);
  await using cluster = await session.cluster();
  await cluster.transferLeadership(nodeId);
  const { leader } = await cluster.listNodes();
  say(
    leader
      ? `node ${leader.nodeId} is the leader`
      : "the cluster has no leader yet",
  );
}

function nodeIdOf(text: string): bigint {
  if (/^[1-9]\d{0,15}$/.test(text)) return BigInt(text);
  throw invalidArgument("NODE", "must be a node number", text);
}
