/**
 * The calls of one pull to a source that has an address. A stream and its acks go to one replica. The records count
 * under the id of their stage, so this class renames them if the source gives them another one.
 */
import type { RecordIds } from "../../../../proto/record_ids.ts";
import { RecordView } from "../../../../proto/record_view.ts";
import { sourceService } from "../../../../proto/services.ts";
import { batchCodec } from "../../../../proto/shared_codecs.ts";
import { abortable } from "../../../base/abortable.ts";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { messageBytesMax } from "../../../core/net/limits.ts";
import type { PullChannels } from "../../../core/pull/source_pull.ts";
import type { AddressedService } from "./addressed_service.ts";
import type { Link } from "./link.ts";

const { pullRecords, acknowledge, getWatermark } = sourceService.methods;
const view = new RecordView();

export interface SourceNames {
  /** The id under which the router knows the source. */
  readonly sourceId: string;
  /** The id that the service is asked for. */
  readonly asked: string;
}

export class SourceChannel implements PullChannels {
  readonly messageBytesMax: number;
  readonly #service: () => AddressedService;
  readonly #names: SourceNames;
  /** Chooses the replica. It rises with each stream that fails. */
  #turn: number;
  #link: Link | undefined;
  /** The source id in the records of the present stream. */
  #own: string | undefined;
  /** The partitions in which the present stream has had the number 0. */
  readonly #zeros: Set<number> = new Set();

  constructor(
    service: () => AddressedService,
    names: SourceNames,
    turn: number,
    bytesMax: number = messageBytesMax,
  ) {
    this.#service = service;
    this.#names = names;
    this.#turn = turn;
    this.messageBytesMax = bytesMax;
  }

  async *stream(
    ...[_url, method, request, signal]: Parameters<PullChannels["stream"]>
  ): AsyncGenerator<Uint8Array, void, void> {
    const link = this.#link = await this.#choose(signal);
    const renamed = pullRecords.request.encode({
      ...pullRecords.request.decode(request),
      sourceId: this.#names.asked,
    });
    this.#own = undefined;
    this.#zeros.clear();
    link.uses++;
    try {
      for await (
        const batch of link.pool.stream(link.url, method, renamed, signal)
      ) {
        yield this.#renamed(batch);
      }
    } catch (error) {
      if (!signal.aborted) this.#turn++;
      throw error;
    } finally {
      link.uses--;
    }
  }

  async call(
    ...[_url, method, request, limits]: Parameters<PullChannels["call"]>
  ): Promise<Uint8Array> {
    const { url, pool } = this.#link ?? await this.#choose(limits.signal);
    const { sourceId, asked } = this.#names, own = this.#own ?? asked;
    this.#service();
    if (own === sourceId && asked === sourceId) {
      return await pool.call(url, method, request, limits);
    }
    if (method.path === getWatermark.path) {
      const { watermarks } = getWatermark.response.decode(
        await pool.call(url, method, request, limits),
      );
      return getWatermark.response.encode({
        watermarks: watermarks.filter((each) => each.sourceId === own).map((
          each,
        ) => ({ ...each, sourceId })),
      });
    }
    const acks = acknowledge.request.decode(request);
    for (const { recordId } of acks.recordAcks) recordId!.sourceId = own;
    return await pool.call(
      url,
      method,
      acknowledge.request.encode({ ...acks, sourceId: asked }),
      limits,
    );
  }

  async #choose(signal: AbortSignal): Promise<Link> {
    const service = this.#service();
    await abortable(service.found, signal);
    const { healthy = [], absence } = service;
    if (healthy.length > 0) return healthy[this.#turn % healthy.length]!;
    throw absence ??
      new ConveyorError(Code.Unavailable, "The source has no healthy replica");
  }

  /** The numbers of two sources would look like repeats of each other, so a stream must have one. */
  #renamed(bytes: Uint8Array): Uint8Array {
    const { sourceId } = this.#names;
    const { ids, count } = view.reset(bytes).addBatch(), { sourceIds } = ids;
    this.#requireNumbers(ids, count);
    for (let i = 0; i < count; i++) {
      if (sourceIds[i] === (this.#own ??= sourceIds[i]!)) continue;
      throw new ConveyorError(
        Code.FailedPrecondition,
        `The records of one pull must have one source_id, found ${
          quote(this.#own)
        } and ${
          quote(sourceIds[i]!)
        }. Use partitions, or a stage with "name" for each source`,
      );
    }
    if (count === 0 || this.#own === sourceId) return bytes;
    const batch = batchCodec.decode(bytes);
    for (const { id } of batch.records) {
      if (id) id.sourceId = sourceId;
    }
    return batchCodec.encode(batch);
  }

  /** Records without a number all have 0, and would count as repeats of the first one. */
  #requireNumbers(ids: RecordIds, count: number): void {
    for (let i = 0; i < count; i++) {
      if (ids.sequenceLows[i] !== 0 || ids.sequenceHighs[i] !== 0) continue;
      const partition = ids.partitions[i]!;
      if (this.#zeros.has(partition)) {
        throw new ConveyorError(
          Code.FailedPrecondition,
          `id.sequence_number must rise with each record, found 0 twice in partition ${partition}`,
        );
      }
      this.#zeros.add(partition);
    }
  }
}
