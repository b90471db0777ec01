/** Puts together the parts that let a router share stages and dedupe keys with the other routers. */
import { pause } from "../../../base/pause.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import type { DedupeFiles } from "../stages/dedupe_files.ts";
import type { HostedStages } from "../stages/hosted_stages.ts";
import { KeyExchange } from "./key_exchange.ts";
import { OtherKeys, type OtherKeysParts } from "./other_keys.ts";
import {
  type PlacementHandlers,
  placementHandlers,
} from "./placement_handler.ts";
import { StagePlaces, type StagePlacesParts } from "./stage_places.ts";
import { StageRelay } from "./stage_relay.ts";
import type { WrittenFiles } from "./written_files.ts";

/** Pause between two looks of a starting router for its lease. Then it offers its keys. */
const registeredLookMs = 250;

export interface RouterPlacementParts
  extends
    Pick<StagePlacesParts, "host" | "pullsChanged">,
    Pick<OtherKeysParts, "flow"> {
  readonly replicated: ReplicatedState;
  readonly files: DedupeFiles;
  /** Absent if no router is removed without an operator. */
  readonly written: WrittenFiles | undefined;
  /** The hosted stages are made later, because they need the relay. */
  readonly hosted: () => HostedStages;
}

export class RouterPlacement {
  readonly places: StagePlaces;
  readonly relay: StageRelay;
  readonly keys: KeyExchange;
  readonly otherKeys: OtherKeys;
  readonly #parts: RouterPlacementParts;
  readonly #closing = new AbortController();
  #exchanging: Promise<void> | undefined;

  constructor(parts: RouterPlacementParts) {
    const { replicated: { state }, host: { peers, nodeId }, files } = parts;
    this.#parts = parts;
    this.places = new StagePlaces({
      ...parts,
      stagesChanged: (pipeline) => parts.hosted().set(pipeline),
    });
    this.relay = new StageRelay(this.places, peers, state, parts.written);
    this.keys = new KeyExchange({ nodeId, state, peers, files });
    this.otherKeys = new OtherKeys({
      ...parts,
      nodeId,
      peers,
      leaseLeftMs: (id) => parts.host.leaseLeftMs?.(id) ?? 0,
      tableOf: (stage) => this.keys.tableOf(stage),
    });
  }

  get handlers(): PlacementHandlers {
    const { relay, keys, otherKeys } = this;
    return placementHandlers({
      ...this.#parts,
      hosted: this.#parts.hosted(),
      relay,
      keys,
      otherKeys,
    });
  }

  /** Call it before the router takes pushed records. It fetches keys now, and exchanges them when it is live. */
  async start(): Promise<void> {
    await this.keys.fetchFrom(this.#parts.host.peers.live);
    this.#exchanging = this.#exchangeWhenLive();
  }

  /** Idempotent. */
  async close(): Promise<void> {
    this.#closing.abort();
    const { places, relay, keys } = this;
    await Promise.all([
      this.#parts.host.peers.close(),
      places.close(),
      relay.close(),
      keys.close(),
      this.otherKeys.close(),
      this.#exchanging,
    ]);
  }

  /**
   * After a crash, only this router has its last keys. A router that became live since the first fetch has not
   * offered its keys to this one.
   */
  async #exchangeWhenLive(): Promise<void> {
    const { replicated: { state }, host, files } = this.#parts;
    const { signal } = this.#closing;
    while (!files.isEmpty && !signal.aborted) {
      await pause(registeredLookMs, signal);
      const own = state.nodes.list().find(({ nodeId }) =>
        nodeId === host.nodeId
      );
      if (own?.expired === false && !signal.aborted) {
        await this.keys.offer();
        return await this.keys.fetchFrom(host.peers.live);
      }
    }
  }
}
