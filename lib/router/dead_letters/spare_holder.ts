/** Holds the spares of other routers. It drops a lot that nobody needs, and adopts one whose owner's store is gone. */
import type {
  KeepSparesRequest,
  KeepSparesResponse,
  LetterIdList,
  LetterSparesMethods,
  ListSparesRequest,
  SpareList,
} from "../../../proto/messages/dead_letters.ts";
import { sparesService } from "../../../proto/services.ts";
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import { KeyedMutex } from "../../base/keyed_mutex.ts";
import { log } from "../../base/log.ts";
import { integerOption, requiredString } from "../../base/options.ts";
import type { Peers } from "../hosting/placement/peers.ts";
import type { ReplicatedState } from "../../core/cluster/consensus/replicated_state.ts";
import { joinBytes } from "../../core/cluster/store/record.ts";
import type { NodeIdentity } from "../../core/cluster/store/store.ts";
import type { Handlers } from "../../core/net/rpc/handler.ts";
import type { Spare } from "../../core/dead_letters/spare_store.ts";
import type { StoreSpares } from "../../core/dead_letters/store_spares.ts";
import { spareCallMs, spareIdBytes } from "../limits.ts";
import { reporters, reportOf } from "./letter_reports.ts";
import type { LostStores } from "./lost_stores.ts";
import { type Orphan, orphanOf, orphansIn } from "./orphan_lots.ts";
import { type HolderStep, holderStep, isWholeLot } from "./spare_rules.ts";

export interface SpareHolderParts {
  readonly identity: NodeIdentity;
  readonly storeId: string;
  readonly replicated: ReplicatedState;
  readonly peers: Pick<Peers, "call" | "live">;
  readonly spares: StoreSpares;
  readonly lost: LostStores;
  /** Resolves when the adopted dead letters are as safe as new ones. */
  readonly afterAdoption: () => Promise<void>;
  readonly callBytesMax: number;
  readonly signal: AbortSignal;
}

interface Session {
  readonly id: string;
  /** The first parts of a spare that continues in the next call. */
  readonly begun: Uint8Array[];
}

export class SpareHolder implements Handlers<LetterSparesMethods> {
  readonly #parts: SpareHolderParts;
  /** The latest session of each lot. A call of an earlier one can arrive late. */
  readonly #sessions: Map<string, Session> = new Map();
  readonly #lots = new KeyedMutex();

  constructor(parts: SpareHolderParts) {
    this.#parts = parts;
  }

  async *listSpares(
    { lot, session }: ListSparesRequest,
  ): AsyncGenerator<SpareList, void, void> {
    const { spares: { spareStore }, storeId } = this.#parts;
    requiredString("session", session);
    await this.#lots.run([requiredString("lot", lot)], () => {
      this.#sessions.set(lot, { id: session, begun: [] });
      return Promise.resolve();
    });
    let page: SpareList = { storeId, ids: [], generations: [] };
    for (const [id, { generation }] of spareStore.lots.get(lot)?.spares ?? []) {
      page.ids.push(id);
      page.generations.push(generation);
      if (page.ids.length < this.#idsAtOnce) continue;
      yield page;
      page = { storeId, ids: [], generations: [] };
    }
    yield page;
  }

  keepSpares = async (
    request: KeepSparesRequest,
  ): Promise<KeepSparesResponse> => {
    const { spares: { spareStore }, replicated: { state } } = this.#parts;
    const { lot, deleted } = request;
    const asked = integerOption("below", request.below, 0, 0);
    await this.#lots.run([lot], async () => {
      const session = this.#sessions.get(lot);
      if (session?.id !== request.session || orphanOf(state, lot)) {
        throw new ConveyorError(
          Code.Aborted,
          `Cannot keep the spares of lot ${quote(lot)}: the session has ended`,
        );
      }
      const kept: Spare[] = [];
      for (const { id, generation, data, continues } of request.parts) {
        // The bytes of a request can be reused after its answer.
        session.begun.push(continues ? data.slice() : data);
        if (continues) continue;
        kept.push({
          id: requiredString("parts.id", id),
          generation: integerOption("parts.generation", generation, 0, 0),
          bytes: joinBytes(session.begun.splice(0)),
        });
      }
      const below = Math.max(asked, spareStore.lots.get(lot)?.below ?? 0);
      await spareStore.change(lot, { kept, deleted, below });
    });
    return {};
  };

  findKnown = ({ ids }: LetterIdList): LetterIdList => ({
    ids: ids.filter((id) => this.#parts.spares.isKnown(id)),
  });

  /** Takes the steps that the lots need now. */
  async tend(): Promise<void> {
    const { spares: { spareStore }, replicated: { state }, identity } =
      this.#parts;
    const orphans = orphansIn(state, identity.clusterId).map(({ lot }) => lot);
    const lots = [...new Set([...spareStore.lots.keys(), ...orphans])]
      .filter((lot) => this.#stepOf(lot) !== "none");
    const ends = await Promise.allSettled(
      lots.map((lot) => this.#lots.run([lot], () => this.#tendLot(lot))),
    );
    for (const end of ends) if (end.status === "rejected") throw end.reason;
  }

  /** Deletes the expired spares of the routers that are down. A router that runs deletes its spares itself. */
  async expire(): Promise<void> {
    const { spares, replicated: { state }, signal } = this.#parts;
    for (const nodeId of reporters(state)) {
      const lot = this.#unattendedLot(nodeId);
      if (lot === undefined) continue;
      for (const ids of this.#idsIn(lot)) {
        if (signal.aborted || this.#unattendedLot(nodeId) !== lot) break;
        await this.#lots.run([lot], async () => {
          const deleted = await spares.expired(lot, ids);
          if (deleted.length === 0) return;
          // With a higher `max_age`, the owner must find that these spares are missing.
          this.#sessions.delete(lot);
          await spares.spareStore.change(lot, { deleted });
        });
      }
    }
  }

  /** The lot of this router, if the router is down and one of its spares can expire. */
  #unattendedLot(nodeId: number): string | undefined {
    const { spares, replicated: { state }, identity, peers } = this.#parts;
    const report = reportOf(state, identity.clusterId, nodeId);
    const lot = report?.spares?.lot;
    if (!report || !lot || peers.live.includes(nodeId)) return undefined;
    const held = spares.spareStore.lots.get(lot)?.spares.size ?? 0;
    const reported = report.pipelines.reduce((sum, [, n]) => sum + n, 0);
    const hasAge = report.pipelines
      .some(([id]) => spares.index.ageOf(id) !== undefined);
    // A report can lack some pipelines.
    return hasAge || held > reported ? lot : undefined;
  }

  async #tendLot(lot: string): Promise<void> {
    const { lost, replicated: { state } } = this.#parts;
    await lost.upToDate();
    for (
      let step = this.#stepOf(lot);
      step !== "none";
      step = this.#stepOf(lot)
    ) {
      this.#sessions.delete(lot);
      if (step === "drop") await this.#drop(lot);
      else if (step === "adopt") await this.#adopt(orphanOf(state, lot)!);
      else await lost.lose(orphanOf(state, lot)!);
    }
  }

  #stepOf(lot: string): HolderStep {
    const { replicated: { state }, identity, storeId, spares } = this.#parts;
    const place = reporters(state)
      .map((id) => reportOf(state, identity.clusterId, id)?.spares)
      .find((each) => each?.lot === lot);
    const below = spares.spareStore.lots.get(lot)?.below;
    return holderStep(
      { below, place, orphan: orphanOf(state, lot) },
      { nodeId: identity.nodeId, storeId },
    );
  }

  async #drop(lot: string): Promise<void> {
    const { spareStore } = this.#parts.spares;
    // After a crash, the rest must not pass for a whole lot.
    await spareStore.change(lot, { below: 0 });
    for (const deleted of this.#idsIn(lot)) {
      await spareStore.change(lot, { deleted });
    }
  }

  async #adopt(orphan: Orphan): Promise<void> {
    const { lost, spares, identity: { nodeId }, storeId, signal } = this.#parts;
    const { lot } = orphan, below = spares.spareStore.lots.get(lot)?.below ?? 0;
    const own = { ...orphan, holder: { nodeId, storeId, below } };
    if (orphan.state === "lost" && isWholeLot(orphan.holder, own.holder)) {
      const pipelineIds = orphan.report.pipelines.map(([id]) => id);
      await lost.withdrawGaps(orphan.nodeId, orphan.report, pipelineIds);
    }
    if (!await lost.save({ ...own, state: "adopting" }, orphan.state)) return;
    const asked = new Set(this.#parts.peers.live);
    let letters = 0;
    for (const ids of this.#idsIn(lot)) {
      signal.throwIfAborted();
      const known = await this.#knownOf(ids, asked);
      await spares.spareStore.change(lot, { deleted: [...known] });
      const fresh = ids.filter((id) => !known.has(id));
      await spares.adopt(lot, fresh, () => lost.keepGaps(orphan));
      letters += fresh.length;
    }
    await this.#parts.afterAdoption();
    await lost.save({ ...own, state: "adopted" }, "adopting");
    if (letters > 0) {
      log.info("Dead letters adopted", { node: orphan.nodeId, letters });
    }
  }

  /** A router that does not answer is taken out of `asked`. At worst, a dead letter is then stored twice. */
  async #knownOf(ids: string[], asked: Set<number>): Promise<Set<string>> {
    const { peers, signal } = this.#parts,
      { findKnown } = sparesService.methods;
    const answers = await Promise.all(
      Array.from(
        asked,
        (id) =>
          peers.call(id, findKnown, { ids }, { timeoutMs: spareCallMs, signal })
            .catch(() => {
              asked.delete(id);
              return { ids: [] };
            }),
      ),
    );
    signal.throwIfAborted();
    return new Set(
      [this.findKnown({ ids }), ...answers].flatMap((it) => it.ids),
    );
  }

  /** The caller may delete each slice before it takes the next one. */
  *#idsIn(lot: string): Generator<string[], void, void> {
    const ids = [
      ...this.#parts.spares.spareStore.lots.get(lot)?.spares.keys() ?? [],
    ];
    for (let from = 0; from < ids.length; from += this.#idsAtOnce) {
      yield ids.slice(from, from + this.#idsAtOnce);
    }
  }

  get #idsAtOnce(): number {
    return Math.ceil(this.#parts.callBytesMax / spareIdBytes);
  }
}
