/** Reads an Elasticsearch mirror for `verify`. Only a scroll lists all ids on each version of the server. */
import type { SourceTable } from "../../../core/records/table_change.ts";
import { inspectionKeys } from "../../shared/mirror/limits.ts";
import type { StoreListing } from "../../shared/mirror/versions/store_inspector.ts";
import { isInteger } from "../../shared/column_types/data_type.ts";
import { columnType } from "../../shared/column_types/postgres_types.ts";
import type { RowKey } from "../../shared/contract/inspection.ts";
import { inspectionScrollMinutes } from "../limits.ts";
import { documentId, fieldOf } from "./layout.ts";
import type { ElasticsearchStore } from "./store.ts";

interface Hit {
  readonly _id: string;
  readonly _source?: Readonly<Record<string, unknown>>;
}

interface Page {
  readonly _scroll_id: string;
  readonly hits: { readonly hits: readonly Hit[] };
}

const scroll = `${inspectionScrollMinutes}m`;

export function listingOf(store: ElasticsearchStore): StoreListing {
  const { server } = store;
  let open: string | undefined;
  /** The server also frees a scroll after its time. */
  const close = async (): Promise<void> => {
    const scroll_id = open;
    open = undefined;
    if (!scroll_id) return;
    await server.ask("DELETE", "_search/scroll", { scroll_id }).catch(() => {});
  };
  const firstPage = async (target: string, { key }: SourceTable) => {
    const index = encodeURIComponent(target);
    await server.ask("POST", `${index}/_refresh`);
    return await server.ask<Page>("POST", `${index}/_search?scroll=${scroll}`, {
      size: inspectionKeys,
      sort: "_doc",
      _source: key.map(fieldOf),
    });
  };
  return {
    readable: async (target, columns) =>
      await server.ask<object>("GET", `${encodeURIComponent(target)}/_alias`) &&
      columns,
    keys: async (target, table, scroll_id) => {
      const page = scroll_id
        ? await server.ask<Page>("POST", "_search/scroll", {
          scroll,
          scroll_id,
        })
        : await firstPage(target, table);
      const keys: RowKey[] = [], strays: string[] = [];
      for (const hit of page?.hits.hits ?? []) {
        const key = keyOf(table, hit);
        if (key) keys.push(key);
        else strays.push(JSON.stringify({ _id: hit._id }));
      }
      open = page?._scroll_id;
      if (keys.length + strays.length === 0) await close();
      return { keys, strays, next: open };
    },
    close,
  };
}

/** Undefined if the mirror gives no row this id. Only `_source` has the key of an id that is a digest. */
function keyOf(
  { key, columns }: SourceTable,
  { _id, _source = {} }: Hit,
): RowKey | undefined {
  const hasInteger = key.map((name) =>
    isInteger(columnType(columns.find((it) => it[0] === name)!))
  );
  const inFields = key.map((name) => `${_source[fieldOf(name)]}`);
  return [key.length === 1 ? [_id] : textsIn(_id), inFields].find((texts) =>
    texts.length === key.length && documentId(texts) === _id &&
    texts.every((text, n) => !hasInteger[n] || /^(0|-?[1-9]\d*)$/.test(text))
  );
}

function textsIn(id: string): RowKey {
  try {
    return JSON.parse(id).map(String);
  } catch {
    return [];
  }
}
