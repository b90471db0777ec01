/** Decides which targets of a `MirrorStore` a mirror may write. `apply` and the running stage share the rules. */
import type {
  SourceTables,
  StageName,
  TableName,
} from "../../connector/contract.ts";
import type { SourceTable, TableNotice } from "../../data/table_change.ts";
import { MissedCopy } from "../history.ts";
import { mirrorOriginGapBytes } from "../limits.ts";
import { mirrorStop, missedCopyWarning, tableLabel } from "../stops.ts";
import type { Claim, MirrorStore } from "./store.ts";

export interface StoreMirror {
  /** `pipeline/stage`. */
  readonly name: string;
  readonly replacesRows: boolean;
  readonly store: MirrorStore;
}

export async function checkTargets(
  mirror: StoreMirror,
  stage: StageName,
  source: SourceTables | undefined,
): Promise<readonly string[]> {
  const { store } = mirror;
  await store.check();
  let hasClaim = false;
  const taken = new Map<string, TableName>();
  for (const table of source?.tables ?? []) {
    const target = store.targetOf(table), other = taken.get(target);
    if (other) {
      throw mirrorStop(
        `The tables ${tableLabel(other)} and ${
          tableLabel(table)
        } both have the ${labelOf(store, target)}. ` +
          `Use {{schema}} and {{table}} in the option "${store.noun}", or exclude one of them`,
      );
    }
    taken.set(target, table);
    if (await ownClaim(mirror, table)) hasClaim = true;
    else await requireTakeable(mirror, target);
  }
  return source?.hasRun && taken.size > 0 && !hasClaim
    ? [missedCopyWarning(stage)]
    : [];
}

/** The claim after a notice that announces the table at `position`. */
export async function claimAtNotice(
  mirror: StoreMirror,
  source: SourceTable,
  { hasCopy }: TableNotice,
  position: string,
): Promise<Claim> {
  const { store } = mirror, { schema, name, origin } = source;
  const target = store.targetOf(source);
  const claim = await ownClaim(mirror, source);
  if (claim?.origin === origin && (claim.hasCopy || !hasCopy)) return claim;
  if (hasCopy) throw missedCopy(store, source);
  if (!claim) await requireTakeable(mirror, target);
  const lastDelete = claim &&
    await store.deletes?.position(mirror.name, claim.origin);
  const highest = greater(
    await store.highestVersion(target) ?? 0n,
    lastDelete ? versionAt(claim!, lastDelete) : 0n,
  );
  // The last 32 bits count inside a transaction, and stay as they are.
  const bytes = (highest >> 32n) + BigInt(mirrorOriginGapBytes) -
    BigInt(`0x${position.slice(0, 16)}`);
  const offset = `${greater(bytes, 0n) << 32n}`;
  return {
    mirror: mirror.name,
    source: [schema, name],
    origin,
    offset,
    hasCopy: false,
    fields: claim?.fields,
  };
}

/** Throws unless a notice has given the target to this mirror. */
export async function requireClaim(
  mirror: StoreMirror,
  source: SourceTable,
): Promise<Claim> {
  const claim = await ownClaim(mirror, source);
  if (claim?.origin === source.origin) return claim;
  throw missedCopy(mirror.store, source);
}

export function versionAt({ offset }: Claim, position: string): bigint {
  return BigInt(`0x${position}`) + BigInt(offset);
}

/** Throws if the target is the copy of another table, or belongs to another mirror. */
async function ownClaim(
  { name, store }: StoreMirror,
  table: TableName,
): Promise<Claim | undefined> {
  const target = store.targetOf(table), claim = await store.claimOf(target);
  if (!claim) return undefined;
  const [schema, owned] = claim.source;
  const isOwn = claim.mirror === name && schema === table.schema &&
    owned === table.name;
  if (isOwn) return claim;
  throw mirrorStop(
    `Cannot mirror table ${tableLabel(table)} to the ${
      labelOf(store, target)
    }: stage ${claim.mirror} keeps the copy of ${
      tableLabel({ schema, name: owned })
    } there. Change the option "${store.noun}". If that copy has ended, remove the ${store.noun}`,
  );
}

async function requireTakeable(
  { store, replacesRows }: StoreMirror,
  target: string,
): Promise<void> {
  if (replacesRows || await store.highestVersion(target) === undefined) return;
  throw mirrorStop(
    `The ${
      labelOf(store, target)
    } has rows that this mirror did not write, and a copy would remove them. ` +
      `Empty it, change the option "${store.noun}", or set replace_rows: true`,
  );
}

function missedCopy(store: MirrorStore, source: SourceTable): Error {
  return new MissedCopy(
    source,
    `The ${
      labelOf(store, store.targetOf(source))
    } is missing, or has not got the rows that the source has copied`,
  );
}

function labelOf({ noun }: MirrorStore, target: string): string {
  return `${noun} ${JSON.stringify(target)}`;
}

function greater(a: bigint, b: bigint): bigint {
  return a > b ? a : b;
}
