// Pure: no I/O, no clock, no randomness.
/**
 * Decides about spares. The spares of one store are a lot, and one other router holds the lot. The owner's report
 * names that holder only while it has every change that the owner has confirmed.
 *
 *   Router 1 reports "holder 2". It stores a dead letter, sends the spare to 2, and acks the record.
 *   2 stops. 1 reports "holder 2, next 3", sends all its dead letters to 3, and reports "holder 3".
 *   2 returns. No report names it, so it drops the lot, with the spares of what was discarded meanwhile.
 *   1 loses its disk, and is removed. Its lot becomes an orphan, which is "open".
 *   3 sets "adopting", stores the spares as its own dead letters, sends their spares to 2, and sets "adopted".
 *   The old disk of 1 returns. It finds "adopted", and drops these dead letters.
 *
 * Each state of an orphan replaces a known one, so either the holder adopts the lot or its owner takes it back.
 */

export interface StorePlace {
  readonly nodeId: number;
  readonly storeId: string;
}

export interface Holder extends StorePlace {
  /** It has a spare of each dead letter with a lower generation. */
  readonly below: number;
}

/** Where the spares of a store are. */
export interface SparePlace {
  readonly lot: string;
  readonly holder?: Holder;
  /** The node that is getting the lot. It must keep what it has got, and may not adopt it. */
  readonly next?: number;
}

/**
 * - `lost`: the holder lacks spares too, and the loss is a gap.
 * - `returned`: the owner's store is back with all its dead letters.
 */
export type OrphanState = "open" | "adopting" | "adopted" | "lost" | "returned";

/** A lot whose owner's store is gone. */
export interface OrphanLot {
  readonly state: OrphanState;
  readonly holder: Holder;
}

/** What a router knows about a lot. */
export interface LotFacts {
  /** As in `Holder`. Undefined if the router has nothing of the lot. */
  readonly below: number | undefined;
  /** From the report of the owner. */
  readonly place: SparePlace | undefined;
  readonly orphan: OrphanLot | undefined;
}

export type HolderStep = "none" | "drop" | "adopt" | "report loss";

export function holderStep(
  { below, place, orphan }: LotFacts,
  self: StorePlace,
): HolderStep {
  const unneeded = below === undefined ? "none" : "drop";
  if (orphan === undefined) {
    const isNamed = place?.next === self.nodeId || isAt(place?.holder, self);
    return isNamed ? "none" : unneeded;
  }
  const { state, holder } = orphan;
  if (!isAt(holder, self)) return unneeded;
  switch (state) {
    case "open":
    case "adopting":
      return isWholeLot(holder, { ...self, below: below ?? 0 })
        ? "adopt"
        : "report loss";
    case "lost":
      return below === undefined ? "none" : "adopt";
    default:
      return unneeded;
  }
}

/** False if the holder has lost its store since the owner's report, or has an older copy of it. */
export function isWholeLot(reported: Holder, present: Holder): boolean {
  return reported.storeId === present.storeId &&
    present.below >= reported.below;
}

/** A store can join again under a new node id, and a node can start with a new store. */
function isAt(place: StorePlace | undefined, self: StorePlace): boolean {
  return place?.nodeId === self.nodeId || place?.storeId === self.storeId;
}

/** True if the dead letters of the orphan depend on the disk of its holder. */
export function awaitsHolder({ state }: OrphanLot): boolean {
  return state === "open" || state === "adopting";
}

export type OwnerStep = "none" | "drop adopted" | "take back" | "wait";

/** For a store that starts although its lot is an orphan. An older copy lacks dead letters, so it takes no lot back. */
export function ownerStep({ state }: OrphanLot, isWhole: boolean): OwnerStep {
  if (state === "adopting" || state === "adopted") return "drop adopted";
  if (state === "returned") return "none";
  if (isWhole) return "take back";
  return state === "open" ? "wait" : "none";
}

export interface SpareRouters {
  /** The other members that hold a lease. */
  readonly live: readonly number[];
  readonly voters: readonly number[];
}

/**
 * The routers to ask, in order. The present holder has the lot already. Voters outlive a scale-down. Each router
 * then prefers the next higher id, which spreads the lots.
 */
export function holderChoices(
  self: number,
  holder: number | undefined,
  { live, voters }: SpareRouters,
): number[] {
  const rank = (id: number): number =>
    id === holder ? 0 : (voters.includes(id) ? 1 : 3) + (id > self ? 0 : 1);
  return live.toSorted((a, b) => rank(a) - rank(b) || a - b);
}

/** True if dead letters must wait when no router takes their spares. */
export function needsSpares(self: number, { voters }: SpareRouters): boolean {
  return voters.some((id) => id !== self);
}
