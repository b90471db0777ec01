/** OpenSearch as the target of a mirror. */
import type { TableName } from "../../../lib/connectors/shared/contract/contract.ts";
import type { OpenSearch } from "../../fixtures/servers/opensearch.ts";
import type { Copies, Texts } from "../acceptance/mirror_subject.ts";

export function openSearchCopies(server: OpenSearch): Copies {
  const indexOf = ({ schema, name }: TableName) =>
    encodeURIComponent(
      `${schema}.${name.toLowerCase().replace(/[ "\\]/g, "_")}`,
    );
  /** Numbers and booleans keep their text. */
  const post = async (path: string, body: object = {}) => {
    const text = await server.ask("POST", path, body);
    if (text.startsWith('{"error"')) throw new Error(text);
    return JSON.parse(
      text,
      (_, value, context?: { source?: string }) =>
        /number|boolean/.test(typeof value) ? context!.source : value,
    );
  };
  return {
    options: { url: server.url },
    named: ({ schema, name }) => ({ index: `${schema}.${name}` }),
    async read(table, columns) {
      const index = indexOf(table), rows: Texts[] = [];
      const fields = columns.map((column) =>
        column.replaceAll(".", "%2E").replace(/^_/, "%5F")
      );
      await server.ask("POST", `${index}/_refresh`);
      let page = await post(`${index}/_search?scroll=1m`, { size: 5_000 });
      while (page.hits.hits.length > 0) {
        for (const { _source } of page.hits.hits) {
          rows.push(fields.map((field) => _source[field] ?? null));
        }
        const next = { scroll: "1m", scroll_id: page._scroll_id };
        page = await post("_search/scroll", next);
      }
      await server.ask("DELETE", `_search/scroll/${page._scroll_id}`);
      return rows;
    },
    occupy: (table) => post(`${indexOf(table)}/_doc/9`, { id: 9 }),
    drop: (table) => server.ask("DELETE", indexOf(table)),
    async backUp(table) {
      const index = indexOf(table), snapshot = `_snapshot/backups/${index}`;
      await post("_snapshot/backups", {
        type: "fs",
        settings: { location: "." },
      });
      await post(`${snapshot}?wait_for_completion`, { indices: index });
      return async () => {
        await post(`${index}/_close`);
        await post(`${snapshot}/_restore?wait_for_completion`);
      };
    },
    async damage(table, total) {
      const index = indexOf(table);
      await server.ask("DELETE", `${index}/_doc/1`);
      await post(`${index}/_update/2`, { doc: { total } });
      await post(`${index}/_doc/99`, { id: 99 });
    },
  };
}
