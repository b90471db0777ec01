/**
 * Changes the indexes of an Elasticsearch mirror. The server can rename neither a field nor an index, and
 * cannot change a mapping. So the documents go to a new index, and an alias with the old name leads there.
 */
import { quote } from "../../../base/errors.ts";
import { rawJSON } from "../../../core/records/field.ts";
import type { SourceColumn } from "../../../core/records/table_change.ts";
import { mirrorStop } from "../../shared/mirror/stops.ts";
import type { Claim } from "../../shared/mirror/versions/store.ts";
import type { StoreEditor } from "../../shared/mirror/versions/store_editor.ts";
import { digest } from "../../shared/contract/digest.ts";
import { copyDocuments, type Document } from "./documents.ts";
import {
  columnsIn,
  fieldOf,
  isOwnMapping,
  jsonWriter,
  mappingOf,
  type Mappings,
  withColumn,
} from "./layout.ts";
import type { Index, MirrorServer } from "./server.ts";

/** These settings describe one index, and the server refuses most of them for a new one. */
const ownSettings =
  /^index\.(uuid|creation_date|provided_name|version|resize|shrink|history|blocks|verified_before_close|routing\.allocation\.initial_recovery)\b/;

export class ElasticsearchEditor implements StoreEditor {
  readonly #server: MirrorServer;

  constructor(server: MirrorServer) {
    this.#server = server;
  }

  async setClaim(target: string, claim: Claim): Promise<void> {
    const { _meta } = (await this.#server.index(target))!.mappings;
    await this.#server.ask("PUT", `${encodeURIComponent(target)}/_mapping`, {
      _meta: { ..._meta, conveyor: JSON.stringify(claim) },
    });
  }

  async columnsOf(target: string): Promise<readonly string[] | undefined> {
    const found = await this.#server.index(target);
    return found && columnsIn(found.mappings).map(([name]) => name);
  }

  async hasValues(target: string, column: string): Promise<boolean> {
    const query = { exists: { field: fieldOf(column) } };
    return (await this.#server.search(target, { size: 1, query })).length > 0;
  }

  async renameColumn(target: string, from: string, to: string): Promise<void> {
    const index = (await this.#server.index(target))!;
    const [old, now] = [fieldOf(from), fieldOf(to)];
    const [, ...type] = columnsIn(index.mappings)
      .find(([name]) => name === from)!;
    const mapping = index.mappings.properties?.[old];
    await this.#rewrite(
      target,
      index,
      withColumn(index.mappings, from, [to, ...type], mapping),
      (document) => {
        if (old in document) document[now] = document[old];
        delete document[old];
      },
    );
  }

  async fill(
    target: string,
    column: SourceColumn,
    text: string,
  ): Promise<void> {
    const index = (await this.#server.index(target))!;
    const field = fieldOf(column[0]),
      found = index.mappings.properties?.[field];
    const mapping = isOwnMapping(found) ? mappingOf(column, undefined) : found;
    const value = rawJSON(jsonWriter(column)(text));
    await this.#rewrite(
      target,
      index,
      withColumn(index.mappings, column[0], column, mapping),
      (document) => void (document[field] = value),
    );
  }

  async empty(target: string, column: string): Promise<void> {
    const index = (await this.#server.index(target))!;
    await this.#rewrite(
      target,
      index,
      withColumn(index.mappings, column),
      (document) => void delete document[fieldOf(column)],
    );
  }

  /** Only a `boolean` refuses values. A mapping of the user stays. */
  async retype(target: string, column: SourceColumn): Promise<void> {
    const index = (await this.#server.index(target))!;
    const field = fieldOf(column[0]),
      found = index.mappings.properties?.[field];
    const mapping = mappingOf(column, undefined)!;
    if (!isOwnMapping(found) || found?.type === mapping.type) return;
    const mappings = withColumn(index.mappings, column[0], column, mapping);
    let fits = true;
    await this.#rewrite(target, index, mappings, (document) => {
      const text = JSON.stringify(document[field] ?? null);
      if (mapping.type !== "boolean") return;
      fits &&= /^(true|false|null)$/.test(text);
      if (!fits) delete document[field];
    }, () => fits);
  }

  async move(from: string, to: string): Promise<void> {
    const index = (await this.#server.index(from))!;
    if (index.name === from) await this.#copy(index, to, index.mappings);
    await this.#change(
      index.name === from ? succession(index, to) : renaming(index, from, to),
    );
  }

  /** The new index has the settings of the old one, and its mappings of the fields that keep their type. */
  async prepare(
    target: string,
    next: string,
    retyped: readonly string[],
  ): Promise<void> {
    const index = (await this.#server.index(target))!;
    const { _meta, properties = {}, ...rest } = index.mappings;
    const kept = Object.entries(properties).filter(([field, mapping]) =>
      !isOwnMapping(mapping) && !retyped.map(fieldOf).includes(field)
    );
    await this.#remove(next);
    await this.#create(index, next, {
      ...rest,
      properties: Object.fromEntries(kept),
    });
  }

  async swap(target: string, next: string, aside: string): Promise<void> {
    const index = (await this.#server.index(target))!;
    const { name } = (await this.#server.index(next))!;
    const isAlias = index.name !== target;
    if (!isAlias) await this.#copy(index, aside, index.mappings);
    await this.#change([
      ...isAlias
        ? [
          ...Object.keys(index.aliases)
            .map((alias) => ({ remove: { index: index.name, alias } })),
          { add: { index: index.name, alias: aside } },
        ]
        : [{ remove_index: { index: target } }],
      ...name === next ? [] : [{ remove: { index: name, alias: next } }],
      ...aliasesFor(index, name, target),
    ]);
  }

  /** Readers see the old index until the new one is complete. */
  async #rewrite(
    target: string,
    index: Index,
    mappings: Mappings,
    edit: (document: Document) => void,
    isRight = (): boolean => true,
  ): Promise<void> {
    const tag = digest([`${index.settings["index.uuid"]}`]).slice(0, 8);
    const next = `${target}_${tag}`;
    await this.#remove(next);
    await this.#copy(index, next, mappings, edit);
    if (isRight()) await this.#change(succession(index, next, target));
    else await this.#remove(next);
  }

  async #copy(
    index: Index,
    to: string,
    mappings: Mappings,
    edit?: (document: Document) => void,
  ): Promise<void> {
    const { enabled, includes = [], excludes = [] } = mappings._source ?? {};
    if (enabled === false || includes.length + excludes.length > 0) {
      throw mirrorStop(
        `the _source of the index ${
          quote(index.name)
        } lacks fields, so its documents cannot move to a new index`,
      );
    }
    if (!await this.#server.index(to)) await this.#create(index, to, mappings);
    await copyDocuments(this.#server, index.name, to, edit);
  }

  async #create(like: Index, name: string, mappings: Mappings): Promise<void> {
    const settings = Object.fromEntries(
      Object.entries(like.settings).filter(([key]) => !ownSettings.test(key)),
    );
    const path = encodeURIComponent(name);
    await this.#server.ask("PUT", path, { settings, mappings });
  }

  async #remove(target: string): Promise<void> {
    const { name } = await this.#server.index(target) ?? {};
    if (name) await this.#server.ask("DELETE", encodeURIComponent(name));
  }

  /** The server takes all actions in one step. */
  async #change(actions: readonly object[]): Promise<void> {
    await this.#server.ask("POST", "_aliases", { actions });
  }
}

/** The actions that remove an index, and give its aliases and `name` to its successor. */
function succession(old: Index, next: string, name?: string): object[] {
  return [
    { remove_index: { index: old.name } },
    ...aliasesFor(old, next, name),
  ];
}

function aliasesFor(old: Index, index: string, name?: string): object[] {
  return Object.entries({ ...name && { [name]: {} }, ...old.aliases })
    .map(([alias, settings]) => ({ add: { ...settings, index, alias } }));
}

function renaming({ name: index }: Index, from: string, to: string): object[] {
  return [{ remove: { index, alias: from } }, { add: { index, alias: to } }];
}
