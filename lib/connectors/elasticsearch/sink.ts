/** Writes each batch with a `_bulk` request. Each document has an id, so a repeat adds nothing. */
import { Buffer } from "node:buffer";
import { isGatewayStatus } from "../../base/gateway.ts";
import { textIn } from "../../../proto/text_cache.ts";
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import type { BatchView } from "../../core/records/batch_view.ts";
import { ByteWriter } from "../../core/records/byte_writer.ts";
import { fieldText, type RecordField } from "../../core/records/field.ts";
import { JsonParts } from "../../core/records/json/json_scan.ts";
import { isTombstone } from "../../core/records/tombstone.ts";
import { mediaTypes } from "../shared/formats/format.ts";
import { objectLine, scanObject } from "../shared/formats/row_writer.ts";
import type {
  Failure,
  SinkDriver,
  StageContext,
  WriteCall,
  Writer,
} from "../shared/contract/contract.ts";
import { digest } from "../shared/contract/digest.ts";
import type { Answer } from "../shared/http/http_answer.ts";
import { HttpClient, urlBelow } from "../shared/http/http_client.ts";
import { type NameOf, namesFor } from "../shared/placeholders/record_names.ts";
import { isRecordTime } from "../shared/placeholders/record_values.ts";
import { hasPlaceholder, templateOf } from "../shared/placeholders/template.ts";
import {
  type Encode,
  type Encoded,
  writeEncoded,
} from "../shared/sink/write_encoded.ts";
import { blockKeyUpdate } from "../shared/sink/key_updates.ts";
import { requireShown, reshapedRemoval } from "../shared/sink/removals.ts";
import { payloadJson } from "../../core/records/field.ts";
import { deletedKey } from "../shared/sql/tombstones.ts";
import {
  bulkFailures,
  itemFields,
  itemsOf,
  type Unindexed,
} from "./bulk_answer.ts";
import { actionOf, type ElasticsearchOptions } from "./definition.ts";
import { checkIndex } from "./index_check.ts";
import { indexNaming } from "./index_names.ts";
import { documentIdBytesMax } from "./limits.ts";
import { ServerIds } from "./server_ids.ts";
import {
  firstVersion,
  higherVersion,
  isKept,
  raiseVersions,
  type Sent,
} from "./versions.ts";

/** Requests in one write that repeat documents whose versions were too low. Then these records wait for a retry. */
const versionRaisesMax = 3;

export const driver: SinkDriver<ElasticsearchOptions> = {
  check: checkIndex,
  open: (options, stage) => new BulkWriter(options, stage),
};

const unindexedWarnings: Readonly<Record<Unindexed, string>> = {
  "other id":
    "Document not stored: the server gave it another id, which exists. If it is no repeat, check the ingest pipeline, or the dimensions of the time series",
  dropped: "Document not stored: an ingest pipeline has dropped it",
  "failure store":
    'Document not indexed: it is in the failure store. Search "NAME::failures" for the reason',
};

/** What one call has encoded. */
interface Documents {
  readonly batch: BatchView;
  readonly encode: Encode;
  readonly withoutId: ReadonlySet<number>;
  /** By the index of the record. Undefined if the documents have none. */
  readonly versions: bigint[] | undefined;
}

class BulkWriter implements Writer {
  readonly #options: ElasticsearchOptions;
  readonly #stage: StageContext;
  readonly #client: HttpClient;
  readonly #url: URL;
  readonly #indexOf: NameOf;
  /** Undefined with the option `id`, which the sink never leaves out. */
  readonly #serverIds: ServerIds | undefined;
  readonly #warned = new Set<Unindexed>();
  readonly #hasVersions: boolean;
  #isFirst = true;

  constructor(options: ElasticsearchOptions, stage: StageContext) {
    const { url, index, id, pipeline } = options;
    this.#options = options;
    this.#stage = stage;
    this.#hasVersions = options.versions && !!id &&
      actionOf(options) === "index";
    this.#client = new HttpClient(options, options.compression);
    this.#indexOf = namesFor(index, indexNaming);
    this.#serverIds = id ? undefined : new ServerIds(this.#client, url);
    this.#url = urlBelow(url, "_bulk");
    this.#url.searchParams.set("filter_path", `${this.#fields},items.*._index`);
    if (pipeline) this.#url.searchParams.set("pipeline", pipeline);
  }

  async write(batch: BatchView, call: WriteCall): Promise<readonly Failure[]> {
    const options = this.#options, serverIds = this.#serverIds;
    if (this.#isFirst && !hasPlaceholder(options.index)) {
      await serverIds?.ask(options.index, call);
    }
    const versions: bigint[] | undefined = this.#hasVersions ? [] : undefined;
    // Another lane can learn about an index while this request is open.
    const withoutId = new Set<number>();
    const encode = documentEncoder(options, this.#indexOf, (index, i) => {
      if (!serverIds?.has(index)) return idOf(batch, i, options);
      withoutId.add(i);
    }, versions && ((i) => versions[i] ??= firstVersion(batch, i)));
    const documents = { batch, encode, withoutId, versions };
    return await writeEncoded(
      batch,
      encode,
      (encoded) => this.#send(documents, encoded, call),
    );
  }

  close(): void {
    this.#client.close();
  }

  get #fields(): string {
    return this.#hasVersions
      ? `${itemFields},items.*._id,items.*._version`
      : itemFields;
  }

  #post(body: Uint8Array, call: WriteCall): Promise<Answer> {
    return this.#client.send(this.#url, {
      method: "POST",
      headers: { "content-type": mediaTypes.jsonl },
      body,
      ...call,
    });
  }

  /** Sends records again whose versions were too low. The client checks the lease after each conflict. */
  async #passConflicts(
    { batch, encode, versions }: Documents,
    sent: readonly Sent[],
    call: WriteCall,
  ): Promise<void> {
    for (let raises = 0, again = sent; raises < versionRaisesMax; raises++) {
      again = raiseVersions(again);
      if (again.length === 0) break;
      const out = new ByteWriter();
      for (const { i, version } of again) {
        versions![i] = version;
        encode(batch, i, out);
      }
      const items = itemsOf(await this.#post(out.written, call), again.length);
      again.forEach((each, at) => each.item = items[at]!);
    }
    if (sent.some(isKept)) await this.#stage.targetKeys?.note([]);
  }

  async #send(
    documents: Documents,
    { bytes, indexes }: Encoded,
    call: WriteCall,
  ): Promise<readonly Failure[]> {
    const options = this.#options, serverIds = this.#serverIds;
    const { batch, withoutId, versions } = documents, { log } = this.#stage;
    const answer = await this.#post(bytes, call);
    const first = itemsOf(answer, indexes.length);
    const sent = versions &&
      indexes.map((i, at) => ({ i, version: versions[i]!, item: first[at]! }));
    if (sent) await this.#passConflicts(documents, sent, call);
    const items = sent?.map(({ item }) => item) ?? first;
    // A node can give up on a shard that still applies the write.
    if (items.some(({ status }) => isGatewayStatus(status))) {
      call.lostAnswer?.("gateway");
    }
    for (const [at, item] of items.entries()) {
      if (item.status !== 400 && item.failure_store !== "used") continue;
      await serverIds?.learn(this.#indexOf(batch, indexes[at]!), item, call);
    }
    const action = actionOf(options);
    const failures = bulkFailures(answer, items, {
      indexes,
      failureStore: options.failure_store,
      actionOf: (i) => deletes(options, batch, i) ? "delete" : action,
      idOf: (i) => idOf(batch, i, options),
      hadNeedlessId: (i) =>
        !withoutId.has(i) && !!serverIds?.has(this.#indexOf(batch, i)),
      isOutrun: (at) => !!sent && higherVersion(sent[at]!) !== undefined,
      onUnindexed: (kind, reason) => {
        if (this.#warned.has(kind)) return;
        this.#warned.add(kind);
        const fields = { index: options.index, ...reason && { reason } };
        log.warn(unindexedWarnings[kind], fields);
      },
    });
    if (!this.#isFirst || failures.length > 0) return failures;
    this.#isFirst = false;
    this.#url.searchParams.set("filter_path", this.#fields);
    const stored = items[0]!._index;
    const warning = withoutId.size > 0
      ? "The index makes its own ids. A time series drops a document with the dimensions and the time of another, and other indexes store a repeated record twice"
      : repeatWarning(options, batch, indexes[0]!, stored);
    if (warning) log.warn(warning, { index: options.index, stored });
    return failures;
  }
}

/** An id is unique only in one index. `stored` is the index that has record `i`. */
function repeatWarning(
  { index }: ElasticsearchOptions,
  batch: BatchView,
  i: number,
  stored: string | undefined,
): string | undefined {
  if (
    stored !== undefined && stored !== namesFor(index, indexNaming)(batch, i)
  ) {
    return "A repeated record can be in two indexes, if a rollover comes before the repeat. Drop repeats by _id in queries, or name the index with {{date}}";
  }
  return templateOf(index).names.some(isRecordTime) &&
      batch.eventTime(i) === undefined
    ? "A repeated record can be in two indexes, because its time of ingestion names the index. Give the records an event time"
    : undefined;
}

function deletes(
  { tombstones }: ElasticsearchOptions,
  batch: BatchView,
  i: number,
): boolean {
  return tombstones === "delete" && isTombstone(batch, i);
}

/** Writes two lines for each record: the action and the document. A delete has no document. */
function documentEncoder(
  options: ElasticsearchOptions,
  indexOf: NameOf,
  idIn: (index: string, i: number) => string | undefined,
  versionOf: ((i: number) => bigint) | undefined,
): Encode {
  const { id } = options, start = `{"${actionOf(options)}":{"_index":`;
  const document = id?.jsonPath?.join(".") === "_id"
    ? lineWithoutId()
    : objectLine;
  const names = id?.jsonPath?.slice(-1) ?? [];
  return (batch, i, out) => {
    const isDelete = deletes(options, batch, i);
    // A payload that is no document has no id either, and its own fault says more.
    if (id && !isDelete) scanObject(batch, i);
    const index = indexOf(batch, i), given = idIn(index, i);
    const removal = !isDelete && reshapedRemoval(batch, i);
    if (removal) requireShown(removal, [payloadJson(batch, i)], index);
    if (id) blockKeyUpdate(batch, i, index, () => [{ names, value: given }]);
    out.text(isDelete ? '{"delete":{"_index":' : start);
    out.text(JSON.stringify(index));
    if (given !== undefined) out.text(',"_id":').text(JSON.stringify(given));
    if (versionOf) {
      out.text(`,"version":${versionOf(i)},"version_type":"external"`);
    }
    out.text("}}\n");
    if (!isDelete) document(batch, i, out);
  };
}

/** The server refuses a document with the field `_id`. The other fields keep their bytes. */
function lineWithoutId(): Encode {
  const members = new JsonParts();
  return (batch, i, out) => {
    scanObject(batch, i, members);
    const kept: string[] = [];
    for (let at = 0; at < members.count; at++) {
      const member = textIn(
        batch.bytes,
        members.nameStarts[at]! - 1,
        members.valueEnds[at]!,
      );
      if (!member.startsWith('"_id"')) kept.push(member);
    }
    out.text(`{${kept.join().replace(/[\r\n]/g, "")}}\n`);
  };
}

/** The server refuses a whole request for one bad id, so the sink checks each. */
function idOf(
  batch: BatchView,
  i: number,
  options: ElasticsearchOptions,
): string {
  const { id: field } = options;
  if (field === undefined) return digest([batch.idempotencyKey(i)]);
  const id = fieldText(
    deletes(options, batch, i) ? deletedId(batch, i, field) : field(batch, i),
  );
  if (id?.isWellFormed() && id && Buffer.byteLength(id) <= documentIdBytesMax) {
    return id;
  }
  throw new ConveyorError(
    Code.InvalidArgument,
    `The field in "id" must be a text of 1 to ${documentIdBytesMax} bytes, found ${
      quote(id)
    }`,
  );
}

function deletedId(batch: BatchView, i: number, field: RecordField): unknown {
  const { jsonPath } = field, name = jsonPath?.at(-1) ?? "id";
  return deletedKey(batch, i, [{ name, field, jsonPath, isText: true }])[0];
}
