/** The sources of the running pipelines that have an address. */
import type { CompiledPipeline } from "../../../core/topology/types.ts";
import type { AddressedSource } from "../../../core/pull/service_pulls.ts";
import { AddressedService, type AddressHost } from "./addressed_service.ts";
import { SourceChannel } from "./source_channel.ts";

export class AddressedSources {
  readonly #host: AddressHost;
  readonly #byPipeline: Map<string, readonly AddressedSource[]> = new Map();
  /** A service closes by itself when its pulls have ended. */
  readonly #open: Set<AddressedService> = new Set();

  constructor(host: AddressHost) {
    this.#host = host;
  }

  list(): readonly AddressedSource[] {
    return [...this.#byPipeline.values()].flat();
  }

  set({ id, sources }: CompiledPipeline): void {
    const addressed = sources.flatMap(
      ({ selector: { serviceName: sourceId, address } }): AddressedSource[] => {
        if (address === undefined) return [];
        let service: AddressedService | undefined;
        const present = (): AddressedService =>
          service?.keep() ? service : service = this.#keep(
            new AddressedService({ role: "source", address }, this.#host),
          );
        const names = { sourceId, asked: address.name || sourceId };
        return [{
          sourceId,
          key: JSON.stringify([sourceId, address]),
          url: address.url,
          partitions: address.partitions,
          channels: (partition) =>
            new SourceChannel(
              present,
              names,
              partition,
              this.#host.messageBytesMax,
            ),
        }];
      },
    );
    if (addressed.length > 0) this.#byPipeline.set(id, addressed);
    else this.remove(id);
  }

  remove(pipelineId: string): void {
    this.#byPipeline.delete(pipelineId);
  }

  /** The pulls must have ended. Idempotent. */
  async close(): Promise<void> {
    await Promise.all([...this.#open].map((each) => each.close()));
  }

  #keep(service: AddressedService): AddressedService {
    this.#open.add(service);
    void service.ended.then(() => this.#open.delete(service));
    return service;
  }
}
