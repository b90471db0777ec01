/** Finds the replicas for stages with an address. The first call opens an address, and stages with equal ones share it. */
import { systemRandom } from "../../../base/random.ts";
import { failureOf } from "../../../core/flow/failure.ts";
import type {
  InstanceRequest,
  Picked,
  Replicas,
  ServedKind,
  ServedStage,
} from "../../../core/flow/ports.ts";
import type { ServiceSelection } from "../../../core/topology/types.ts";
import { Replica } from "../../../core/replicas/replica.ts";
import { ReplicaSet } from "../../../core/replicas/replica_set.ts";
import type { Role } from "../../../core/replicas/statement.ts";
import { AddressedService, type AddressHost } from "./addressed_service.ts";
import type { Link } from "./link.ts";

/** The replicas of one stage. */
interface Selected {
  readonly service: AddressedService;
  readonly set: ReplicaSet;
  /** The links from which `set` was made. */
  links?: readonly Link[] | undefined;
}

export class AddressDirectory {
  /** Called when the healthy replicas of an address have changed. */
  onChange: () => void = () => {};
  readonly #host: AddressHost;
  readonly #services: Map<string, AddressedService> = new Map();
  readonly #selected: WeakMap<ServiceSelection, Selected> = new WeakMap();
  readonly #replicas: WeakMap<Link, Replica> = new WeakMap();
  #isClosed = false;

  constructor(host: AddressHost) {
    this.#host = host;
  }

  pick<Kind extends ServedKind>(request: InstanceRequest<Kind>): Picked<Kind> {
    if (this.#isClosed) return undefined;
    const { links, set } = this.#find(request);
    return links ? set.pick(request) : "busy";
  }

  replicas(stage: ServedStage): Replicas | undefined {
    if (this.#isClosed) return undefined;
    const { service: { healthy, absence }, set } = this.#find(stage);
    return {
      healthy: healthy?.length,
      absence: absence && failureOf(absence),
      dropsRepeats: set.dropsRepeats,
      isFull: set.isFull,
    };
  }

  /** Idempotent. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(this.#services.values().map((each) => each.close()));
  }

  #find({ kind, selector }: ServedStage): Selected {
    // A router relays no stage that calls a service.
    const role = kind as Role;
    let selected = this.#selected.get(selector);
    if (!selected?.service.keep()) {
      const set = new ReplicaSet(selector, systemRandom);
      selected = { service: this.#open(role, selector), set };
      this.#selected.set(selector, selected);
    }
    const { service } = selected;
    const { healthy } = service;
    if (healthy && healthy !== selected.links) {
      selected.links = healthy;
      // Such a service keeps state for each key, which another pod behind its address would lack.
      if (selector.loadBalance === "consistent_hash") {
        for (const link of healthy) link.pin();
      }
      selected.set.set(
        healthy.map((link) => this.#replica(role, link, service)),
      );
    }
    return selected;
  }

  #open(role: Role, { address }: ServiceSelection): AddressedService {
    const key = JSON.stringify([
      role,
      address!.url,
      address!.token,
      address!.tls,
    ]);
    const known = this.#services.get(key);
    if (known?.keep()) return known;
    const service = new AddressedService(
      { role, address: address! },
      this.#host,
      () => this.onChange(),
    );
    this.#services.set(key, service);
    void service.ended.then(() => {
      if (this.#services.get(key) === service) this.#services.delete(key);
    });
    return service;
  }

  #replica(role: Role, link: Link, service: AddressedService): Replica {
    const { url: id, incarnation, call } = link;
    const { hide } = service.tokens;
    const isListed = (): boolean => service.healthy?.includes(link) === true;
    const replica = this.#replicas.get(link) ??
      new Replica({ id, role, incarnation, call, hide, isListed });
    this.#replicas.set(link, replica);
    return replica;
  }
}
