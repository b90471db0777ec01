/**
 * The indexes of `elasticsearch` with `mirror: true`. The `_meta` of an index holds the claim. The server
 * forgets the version of a delete after a minute, so one more index keeps the position of the last one.
 */
import { Code, ConveyorError } from "../../../base/errors.ts";
import type { Log } from "../../../base/log.ts";
import {
  sharesVersion,
  type SourceColumn,
  type SourceTable,
  versionOf,
} from "../../../core/records/table_change.ts";
import {
  mirrorStop,
  tableLabel,
  TableWait,
} from "../../shared/mirror/stops.ts";
import type {
  Claim,
  DeleteLog,
  Key,
  MirrorStore,
  Refusal,
  StoredRow,
  StoreTable,
} from "../../shared/mirror/versions/store.ts";
import { storeDriver } from "../../shared/mirror/versions/store_driver.ts";
import type { SinkDriver, TableName } from "../../shared/contract/contract.ts";
import { digest } from "../../shared/contract/digest.ts";
import { textOf } from "../../shared/http/http_answer.ts";
import type { ElasticsearchOptions } from "../definition.ts";
import { ElasticsearchEditor } from "./editor.ts";
import {
  columnsIn,
  documentId,
  fieldOf,
  jsonWriter,
  keepsField,
  mappingOf,
  type Mappings,
  positionField,
  type SourceMapping,
  storedText,
  targetOf,
} from "./layout.ts";
import { errorOf, MirrorServer } from "./server.ts";

/** Old documents that a mirror finds and deletes with one request. More need another one. */
const mirrorRemovedDocumentsMax = 10_000;

export const driver: SinkDriver<ElasticsearchOptions> = storeDriver(
  (options, { log }) => new ElasticsearchStore(options, log),
  async (store) => (await import("./inspector.ts")).listingOf(store),
);

const logIndex = "conveyor-mirrors";

type Fields = Readonly<Record<string, string | null | undefined>>;

export class ElasticsearchStore implements MirrorStore {
  readonly serverName: string;
  readonly noun = "index";
  readonly storedText = storedText;
  readonly sharesVersion = sharesVersion;
  readonly timeoutWarning =
    'Write got no answer. If the server runs it after more than "gc_deletes", a deleted row can come back: run "conveyor verify --repair" when the server is well';
  readonly server: MirrorServer;
  readonly editor: ElasticsearchEditor;
  readonly #log: Log;
  readonly #options: ElasticsearchOptions;
  /** The columns of each index, by name. */
  readonly #columns = new Map<string, ReadonlyMap<string, SourceColumn>>();
  readonly #sources = new Map<string, SourceMapping>();
  #hasLog = false;

  readonly deletes: DeleteLog = {
    position: async (mirror, origin) => {
      const found = await this.server.ask<{ _source: { position: string } }>(
        "GET",
        `${logIndex}/_doc/${digest([mirror, origin])}`,
      );
      this.#hasLog ||= found !== undefined;
      return found?._source.position ?? "";
    },
    advance: async (mirror, origin, position) => {
      if (!this.#hasLog && !await this.#mappingsOf(logIndex)) {
        await this.server.ask("PUT", logIndex, {});
        // A single node has no room for a replica. Elastic Cloud Serverless refuses the setting.
        await this.server.ask("PUT", `${logIndex}/_settings`, {
          auto_expand_replicas: "0-1",
        }).catch(() => {});
      }
      const id = digest([mirror, origin]), version = BigInt(`0x${position}`);
      const refusal = await this.server.bulk(logIndex, [
        `${action("index", id, version)}${
          JSON.stringify({ mirror, position })
        }\n`,
      ]);
      if (typeof refusal !== "bigint") throw logStop(refusal.reason);
    },
  };

  constructor(options: ElasticsearchOptions, log: Log) {
    this.#log = log;
    this.#options = options;
    this.serverName = new URL(options.url).origin;
    this.server = new MirrorServer(options);
    this.editor = new ElasticsearchEditor(this.server);
  }

  targetOf(table: TableName): string {
    return targetOf(this.#options, table);
  }

  async check(): Promise<void> {
    await this.deletes.position("", "");
    const refusal = await this.server.tryWrite(logIndex);
    if (refusal) throw logStop(refusal);
  }

  async claimOf(target: string): Promise<Claim | undefined> {
    const text = (await this.#mappingsOf(target))?._meta?.conveyor;
    return text === undefined ? undefined : JSON.parse(text);
  }

  async highestVersion(target: string): Promise<bigint | undefined> {
    if (await this.#isRemnant(target, await this.#mappingsOf(target))) {
      return undefined;
    }
    const [hit] = await this.server.search(target, {
      size: 1,
      sort: { [positionField]: { order: "desc", unmapped_type: "keyword" } },
    });
    return hit && BigInt(`0x${hit.sort![0] ?? 0}`);
  }

  async fit(
    target: string,
    source: SourceTable,
    claim: Claim,
  ): Promise<string[]> {
    let found = await this.#mappingsOf(target);
    if (await this.#isRemnant(target, found)) {
      const now = `${target}_old_${crypto.randomUUID().slice(0, 8)}`;
      await this.editor.move(target, now);
      this.#log.warn("Index without a claim was set aside", {
        index: target,
        now,
      });
      found = undefined;
    }
    const known = new Map(Object.entries(found?.properties ?? {}));
    const fields = source.columns.map(([name]) => fieldOf(name));
    this.#sources.set(target, found?._source ?? {});
    const changed = source.columns.flatMap((column, n) => {
      const mapping = mappingOf(column, known.get(fields[n]!));
      return mapping ? [[fields[n]!, mapping] as const] : [];
    });
    const dropped = columnsIn(found)
      .filter(([name]) => !fields.includes(fieldOf(name)));
    const columns = [...source.columns, ...dropped];
    this.#columns.set(target, new Map(columns.map((each) => [each[0], each])));
    const own = {
      conveyor: JSON.stringify(claim),
      conveyor_columns: JSON.stringify(columns),
    };
    const mappings = {
      _meta: { ...found?._meta, ...own },
      properties: {
        ...Object.fromEntries(changed),
        [positionField]: { type: "keyword" },
      },
    };
    const index = encodeURIComponent(target);
    const isFit = changed.length === 0 &&
      found?._meta?.conveyor === own.conveyor &&
      found._meta.conveyor_columns === own.conveyor_columns;
    if (!isFit) {
      await (found
        ? this.server.ask("PUT", `${index}/_mapping`, mappings)
        : this.server.ask("PUT", index, {
          mappings,
          // A table can have 1,600 columns, and a text has two fields.
          settings: { "mapping.total_fields.limit": 5_000 },
        })).catch((error: ConveyorError) => {
          if (error.code === Code.Unavailable) throw error;
          throw new TableWait(
            source,
            `${error.message}. ` +
              `Mend the index ${
                JSON.stringify(target)
              }, and the mirror goes on`,
          );
        });
    }
    return dropped.map(([name]) => name);
  }

  async read(
    { target, columns }: StoreTable,
    keys: readonly Key[],
    bytesMax: number,
  ): Promise<StoredRow[] | undefined> {
    const answer = await this.server.send(
      "POST",
      `${encodeURIComponent(target)}/_mget`,
      JSON.stringify({ ids: keys.map(documentId) }),
      bytesMax,
    );
    if (!answer.ok) throw errorOf(answer);
    if (answer.body.length >= bytesMax) return undefined;
    const { docs } = JSON.parse(textOf(answer), keepingDigits) as {
      docs: { _source?: Fields; found?: string; error?: object }[];
    };
    const fields = columns.map(fieldOf);
    const lost = fields.find((field) =>
      !keepsField(this.#sources.get(target) ?? {}, field)
    );
    return docs.flatMap(({ _source: document, found, error }, at) => {
      if (found === "false") return [];
      if (!document || lost) {
        throw new ConveyorError(
          error ? Code.Unavailable : Code.FailedPrecondition,
          `Cannot read a document of the index ${JSON.stringify(target)}: ${
            error
              ? JSON.stringify(error)
              : `a mirror needs its _source${
                lost ? `, with the field ${JSON.stringify(lost)}` : ""
              }`
          }`,
        );
      }
      return {
        key: keys[at]!,
        version: BigInt(`0x${document[positionField] ?? 0}`),
        values: fields.map((field) =>
          Object.hasOwn(document, field) ? document[field]! : null
        ),
      };
    });
  }

  async write(
    { target, source, columns, raise }: StoreTable,
    rows: readonly StoredRow[],
  ): Promise<bigint | Refusal> {
    const labels = columns.map((name) => `${JSON.stringify(fieldOf(name))}:`);
    const known = this.#columns.get(target);
    const writers = columns.map((name) =>
      jsonWriter(known?.get(name) ?? [name, "text"])
    );
    const actions = rows.map(({ key, version, values }) => {
      const id = documentId(key);
      if (!values) return action("delete", id, version, raise);
      let lines = `${action("index", id, version, raise)}{`;
      values.forEach((text, n) => {
        if (text === null && n >= source.columns.length) return;
        lines += `${labels[n]}${text === null ? text : writers[n]!(text)},`;
      });
      return `${lines}"${positionField}":"${hexOf(version)}"}\n`;
    });
    const result = await this.server.bulk(target, actions);
    return typeof result === "bigint"
      ? result
      : { row: rows[result.at]!, reason: result.reason };
  }

  /** Deletes by id and with a version, which `_delete_by_query` cannot do. */
  async removeBelow(
    { target, source, raise }: StoreTable,
    version: bigint,
  ): Promise<bigint> {
    const newer = { range: { [positionField]: { gte: hexOf(version) } } };
    for (let previous = "", mark = 0n;;) {
      const ids = (await this.server.search(target, {
        size: mirrorRemovedDocumentsMax,
        query: { bool: { must_not: newer } },
        sort: "_doc",
      })).map(({ _id }) => _id);
      if (ids.length === 0) return mark;
      const result = ids.join() === previous
        ? {
          reason: `the document ${
            JSON.stringify(ids[0])
          } has a routing or a higher version from another writer`,
        }
        : await this.server.bulk(
          target,
          ids.map((id) => action("delete", id, version, raise)),
        );
      previous = ids.join();
      if (typeof result === "bigint") {
        mark = result;
        continue;
      }
      throw mirrorStop(
        `The mirror cannot remove old rows of table ${tableLabel(source)}: ` +
          `${result.reason}. Mend the index ${
            JSON.stringify(target)
          }, and the mirror goes on`,
      );
    }
  }

  async hasMark(target: string, mark: bigint): Promise<boolean> {
    const has = async () => (await this.server.markOf(target) ?? mark) >= mark;
    if (await has()) return true;
    // The statistics lack a shard that is down. The search then throws.
    await this.server.search(target, { size: 1 });
    return await has();
  }

  async identityOf(target: string): Promise<string> {
    return `${(await this.server.index(target))?.settings["index.uuid"]}`;
  }

  [Symbol.dispose](): void {
    this.server[Symbol.dispose]();
  }

  /**
   * True for an index that a write of a mirror has created, because someone had deleted the real one. It has
   * no claim, and the server has guessed its mappings.
   */
  async #isRemnant(
    target: string,
    found: Mappings | undefined,
  ): Promise<boolean> {
    if (found?._meta?.conveyor || !found?.properties?.[positionField]) {
      return false;
    }
    const query = { bool: { must_not: { exists: { field: positionField } } } };
    return found.properties[positionField].type === "text" &&
      (await this.server.search(target, { size: 1, query })).length === 0;
  }

  async #mappingsOf(target: string): Promise<Mappings | undefined> {
    return (await this.server.index(target))?.mappings;
  }
}

function logStop(reason: string): ConveyorError {
  return mirrorStop(
    `Cannot store the position in the index "${logIndex}": ${reason}`,
  );
}

function action(
  kind: "index" | "delete",
  id: string,
  version: bigint,
  raise = 0,
): string {
  return `{"${kind}":{"_id":${JSON.stringify(id)},"version":${
    versionOf(hexOf(version)) + BigInt(raise)
  },"version_type":"external_gte"}}\n`;
}

function hexOf(version: bigint): string {
  return version.toString(16).padStart(24, "0");
}

/** Turns numbers and booleans into their text, so that no digit is lost. */
function keepingDigits(
  _name: string,
  value: unknown,
  context?: { readonly source?: string },
): unknown {
  return typeof value === "object" || typeof value === "string"
    ? value
    : context!.source;
}
