/** Calls a lookup service, and checks that it returns one answer for each record. */
import { requiredString } from "../lib/base/options.ts";
import { Channel } from "../lib/core/net/channel.ts";
import type { ConnectOptions } from "../lib/core/net/channel_options.ts";
import type { CallOptions, Transport } from "../lib/core/net/transport.ts";
import type {
  BatchLookupResponse,
  Capabilities,
  LookupResponse,
} from "../proto/messages/lookup.ts";
import { lookupService } from "../proto/services.ts";
import { Client } from "./client.ts";
import { type RecordInput, withPayload, withPayloads } from "./records.ts";
import { UnansweredRecords } from "./unanswered_records.ts";

/**
 * A client of one lookup service, in any language.
 *
 * Every method rejects with a `ConveyorError`: `InvalidArgument` for a record without identity
 * (nothing is sent), `DataLoss` if an answer is missing or belongs to no record, and the service's
 * own status otherwise.
 *
 * @example
 * ```ts
 * import { LookupClient } from "@conveyor/grpc";
 * import { serveLookup } from "@conveyor/grpc/connector";
 *
 * const names = new Map([["SEA", "Seattle"]]);
 * await using server = await serveLookup(
 *   (record) => ({ city: names.get(record.metadata.airport ?? "") ?? "unknown" }),
 *   { address: "127.0.0.1:0" },
 * );
 * await using client = await LookupClient.connect(server.url, "airports");
 * const answer = await client.lookup(
 *   { id: { sourceId: "flights", sequenceNumber: 1n }, metadata: { airport: "SEA" } },
 *   ["airport"],
 * );
 * console.log(new TextDecoder().decode(answer.lookupData.city)); // Seattle
 * ```
 */
export class LookupClient extends Client {
  readonly #lookupId: string;

  /** Uses an existing transport. `connect` is the usual way. */
  constructor(transport: Transport, lookupId: string) {
    super(transport);
    this.#lookupId = requiredString("lookupId", lookupId);
  }

  /**
   * Connects to the lookup `lookupId` at `url` (`http://`, `https://` or `unix:`). Rejects with
   * `Unavailable` if there is no answer within `connectTimeoutMs` (10 s).
   */
  static async connect(
    url: string,
    lookupId: string,
    options?: ConnectOptions,
  ): Promise<LookupClient> {
    requiredString("lookupId", lookupId);
    return new LookupClient(await Channel.connect(url, options), lookupId);
  }

  /** Looks up one record by the metadata fields in `keyFields`. */
  async lookup(
    record: RecordInput,
    keyFields: readonly string[] = [],
    options?: CallOptions,
  ): Promise<LookupResponse> {
    const method = lookupService.methods.lookup;
    const answered = new UnansweredRecords(method.path);
    answered.send(record, "record");
    const request = {
      lookupId: this.#lookupId,
      inputRecord: withPayload(record),
      keyFields,
    };
    const message = await this.call(method, request, options);
    answered.settle(message.originalId);
    return message;
  }

  /** Looks up many records in one call. Resolves with one result for each, in any order. `id.tag` tells equal ids apart. */
  async batchLookup(
    records: readonly RecordInput[],
    keyFields: readonly string[] = [],
    options?: CallOptions,
  ): Promise<BatchLookupResponse> {
    const method = lookupService.methods.batchLookup;
    const answered = new UnansweredRecords(method.path);
    answered.sendAll(records, "records");
    const request = {
      lookupId: this.#lookupId,
      records: withPayloads(records),
      keyFields,
    };
    const message = await this.call(method, request, options);
    for (const result of message.results) answered.settle(result.originalId);
    answered.finish();
    return message;
  }

  /** What the service can do. */
  async getCapabilities(options?: CallOptions): Promise<Capabilities> {
    const { getCapabilities } = lookupService.methods;
    return await this.call(getCapabilities, {}, options);
  }
}
