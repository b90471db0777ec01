/**
 * Decides where the stages of a pipeline run. A stage runs on the routers that it names. Otherwise a source
 * or a sink with local files runs on its home: the routers that shared its folder at `apply`. All other
 * stages run on every router.
 */
import type { StageCheck } from "../../../proto/messages/placement.ts";
import type { FileHomes } from "../../../proto/messages/state.ts";
import { quote } from "../../base/errors.ts";
import type { Role } from "../../connectors/shared/contract/contract.ts";
import type { Member } from "../../core/cluster/consensus/members.ts";
import { connectorOf } from "../../core/topology/hosted_settings.ts";
import type { Plan } from "./plan.ts";

/** What a pipeline says about the place of one stage. */
export interface Placing {
  /** The routers that the stage names. */
  readonly named: readonly number[];
  /** The folder of its local files, with references to secrets. */
  readonly folder?: string | undefined;
  /** Undefined for a function that is no source. */
  readonly role?: Role | undefined;
}

/** How much of a stage's files a router has. */
export enum Presence {
  None,
  Folder,
  Files,
}

/** The results for one stage by node id. The router that got the command is the first. */
export type Checks = ReadonlyMap<number, StageCheck>;

export type HomeChoice =
  | { readonly kind: "none" }
  | { readonly kind: "previous" }
  /** The home is this router, and all that share its folder. */
  | { readonly kind: "around"; readonly nodeId: number };

/** `members` includes the removed ones. The name of a removed router passes to the member at its address. */
export function placingOf(
  { running }: Plan,
  stageId: string,
  members: readonly Member[] = [],
): Placing {
  const stage = running.stages.find(({ id }) => id === stageId);
  return {
    named: [
      ...new Set(stage?.config.routers?.map((id) => successorOf(id, members))),
    ],
    folder: stage?.facts.files?.folder,
    role: stage && connectorOf(stage.config)?.role,
  };
}

/** The member at the address of a removed router. Otherwise the same id. */
export function successorOf(
  nodeId: number,
  members: readonly Member[],
): number {
  const gone = members.find(({ id, removed }) => id === nodeId && removed);
  return members.find(({ address, removed }) =>
    !removed && address === gone?.address
  )?.id ?? nodeId;
}

export function isNamedFor({ named }: Placing, nodeId: number): boolean {
  return named.length === 0 || named.includes(nodeId);
}

/** A lookup only reads, so each router that has a copy of its file can run it. */
export function needsHome({ named, folder, role }: Placing): boolean {
  return named.length === 0 && folder !== undefined && role !== "lookup";
}

/** The routers of a home that are still members. Undefined if there is none. */
export function homeOf(
  homes: FileHomes | undefined,
  stageId: string,
  members: readonly number[],
): readonly number[] | undefined {
  const left = homes?.stages.find((each) => each.stageId === stageId)?.nodeIds
    .filter((id) => members.includes(id));
  return left?.length ? left : undefined;
}

/** The only router that had the files of a stage, if it is no longer a member. */
export function removedHome(
  homes: FileHomes | undefined,
  stageId: string,
  members: readonly number[],
): number | undefined {
  const [only, ...others] =
    homes?.stages.find((each) => each.stageId === stageId)?.nodeIds ?? [];
  return others.length > 0 || members.includes(only!) ? undefined : only;
}

/**
 * True if a router may have files of a stage that no other member has. Nobody knows whether named routers
 * share their folder. A stored sink can lack a home, and then writes on every router.
 */
export function keepsFiles(
  { named, folder, role }: Placing,
  homes: FileHomes | undefined,
  stageId: string,
  members: readonly number[],
  nodeId: number,
): boolean {
  if (folder === undefined || role === "lookup") return false;
  if (named.length > 0) return named.includes(nodeId);
  const home = homes?.stages.find((each) => each.stageId === stageId)?.nodeIds;
  if (home === undefined) return role === "sink";
  return home.includes(nodeId) &&
    home.every((id) => id === nodeId || !members.includes(id));
}

/** Why a stage does not belong on a router. Undefined if it does. */
export function elsewhereReason(
  placing: Placing,
  home: readonly number[] | undefined,
  nodeId: number,
): string | undefined {
  if (!isNamedFor(placing, nodeId)) {
    return `the stage names ${routersText(placing.named)}`;
  }
  if (home === undefined || home.includes(nodeId)) return undefined;
  return `its files are on ${routersText(home)}`;
}

/**
 * `previous` is the home of the same folder in the replaced version. It stays while it has the folder or
 * cannot be asked, because the cursor belongs to its files. `nearby` is the home of another stage.
 * Among equals one of the `voters` wins, because a scale-down takes the other routers away.
 */
export function chooseHome(
  { role }: Placing,
  checks: Checks,
  previous: readonly number[] = [],
  nearby: readonly number[] = [],
  voters: readonly number[] = [],
): HomeChoice {
  const isAsked = (id: number) => checks.get(id)?.lack === "";
  if (previous.length > 0 && !previous.some(isAsked)) {
    return { kind: "previous" };
  }
  const [best] = [...checks].filter(([, { lack, fault }]) => !lack && !fault)
    .map(([nodeId, { presence }]) => {
      const stays = previous.includes(nodeId);
      const score = (stays && presence > Presence.None ? 100 : 0) +
        10 * presence +
        (stays ? 2 : 0) + (nearby.includes(nodeId) ? 1 : 0) +
        (voters.includes(nodeId) ? 0.5 : 0);
      return { nodeId, presence, score };
    }).sort((a, b) => b.score - a.score);
  // The first router on which the folder appears will read it.
  if (!best || role === "source" && best.presence === Presence.None) {
    return { kind: previous.length > 0 ? "previous" : "none" };
  }
  return { kind: "around", nodeId: best.nodeId };
}

/** Undefined if all routers that were asked share the folder. */
export function homeWarning(
  { folder, role }: Placing,
  home: readonly number[] | undefined,
  asked: readonly number[],
): string | undefined {
  if (!home || asked.every((id) => home.includes(id))) return undefined;
  const choice = role === "source"
    ? 'To read on another router, name it in "routers"'
    : 'To write on other routers, each into its own files, name them in "routers"';
  return `The routers do not share the folder ${quote(folder)}, ` +
    `so the stage runs only on ${routersText(home)}. ${choice}`;
}

export interface Cluster {
  readonly home: readonly number[] | undefined;
  /** Undefined for a run without a cluster. */
  readonly members: readonly number[] | undefined;
}

/**
 * A router can lack something, as long as another one can run the stage. Any other fault refuses the
 * stage, because its router would take partitions and stand still.
 */
export function stageFindings(
  placing: Placing,
  checks: Checks,
  { home, members }: Cluster,
): { readonly fault?: string; readonly warnings: readonly string[] } {
  const strangers = placing.named.filter((id) =>
    members?.includes(id) === false
  );
  if (strangers.length > 0 && strangers.length === placing.named.length) {
    const rule = `"routers" must name a member of the cluster, which has ${
      routersText(members!)
    }`;
    return {
      fault: `cannot work: ${rule}, found ${strangers.join(", ")}`,
      warnings: [],
    };
  }
  const counted = [...checks].filter(([id, { lack }]) =>
    lack || (home?.includes(id) ?? true)
  );
  const able = counted.filter(([, { lack, fault }]) => !lack && !fault);
  // A home that cannot be asked now may still run the stage.
  const isAway = home?.every((id) => !checks.has(id));
  if (counted.length > 0 && able.length === 0 && !isAway) {
    const [[nodeId, { lack, fault }]] = counted as [[number, StageCheck]];
    const isSame = counted.length === (members?.length ?? 1) &&
      counted.every(([, each]) => each.lack === lack && each.fault === fault);
    const where = isSame ? "" : ` on router ${nodeId}`;
    return { fault: `cannot work${where}: ${lack || fault}`, warnings: [] };
  }
  // Each router looks for the file of a lookup by itself.
  const mayFail = placing.role === "lookup" && placing.folder !== undefined;
  const [failed] = byText(
    counted,
    ({ fault }) => fault && !mayFail ? [fault] : [],
  );
  if (failed) {
    return {
      fault: `cannot work on ${routersText(failed[1])}: ${failed[0]}`,
      warnings: [],
    };
  }
  return {
    warnings: [
      ...strangers.length > 0
        ? [`The cluster has no ${routersText(strangers)}`]
        : [],
      ...byText(
        counted,
        ({ lack, fault }) => lack || fault ? [lack || fault] : [],
      )
        .map(([text, ids]) =>
          `It cannot run on ${
            routersText(ids)
          }: ${text}. The other routers take its records until that is mended`
        ),
      ...byText(able, ({ warnings }) => warnings).map(([text, ids]) =>
        ids.length === able.length ? text : `On ${routersText(ids)}: ${text}`
      ),
    ],
  };
}

/** "router 1", or "routers 1, 2 and 3". */
export function routersText(nodeIds: readonly number[]): string {
  const ids = nodeIds.toSorted((a, b) => a - b), last = ids.pop();
  return ids.length > 0
    ? `routers ${ids.join(", ")} and ${last}`
    : `router ${last}`;
}

/** Each text with the routers that have it. */
function byText(
  checks: readonly (readonly [number, StageCheck])[],
  textsOf: (check: StageCheck) => readonly string[],
): [string, number[]][] {
  const found = new Map<string, number[]>();
  for (const [nodeId, check] of checks) {
    for (const text of new Set(textsOf(check))) {
      found.set(text, [...found.get(text) ?? [], nodeId]);
    }
  }
  return [...found];
}
