/**
 * Gives the tables that a run has created the rules of their sources, after the rows. A draft gets them before
 * the swap, so a killed run leaves no table without its rules. `Upkeep` does the same for the tables of earlier runs.
 *
 *   source:  lines (id: counter, price: not null, order_id: refers to orders, check "positive")
 *   1. the draft of lines gets NOT NULL and its counter, and all drafts get their indexes
 *   2. it gets its foreign key, to the draft of orders. If orders was there before, that waits for the swap.
 *   3. after the swap, the counters of the older tables pass their largest ids
 *   4. a warning names "lines.positive", and another each rule that the server has refused
 */
import { Code, ConveyorError, messageOf } from "../../../../base/errors.ts";
import type { Log } from "../../../../base/log.ts";
import { leftOut } from "../../../../base/problem.ts";
import type { StageContext } from "../../contract/contract.ts";
import type { TargetSet } from "../../placeholders/target_set.ts";
import type { TableOptions } from "../options.ts";
import type { TableEditor } from "../upkeep/editor.ts";
import { Upkeep } from "../upkeep/upkeep.ts";
import type { CopiedTable } from "./copied_table.ts";
import { type KeyedTable, planKeys } from "./foreign_keys.ts";
import { freeName } from "./names.ts";
import { type LossKind, lostNames } from "./plan.ts";
import { columnsOf, type Rule, rulesOf, type TargetNames } from "./rules.ts";

/** A connection that changes tables. Its statements may take any time. */
export interface Builder extends AsyncDisposable {
  /** As in a definition. */
  readonly family: string;
  readonly editor: TableEditor;
  /** The kind of rule whose name must differ from those of other tables' rules. */
  readonly sharesNames: "index" | "foreign key";
  /** True if the server has no prefixes, and cannot index a long value. */
  readonly cutsLongValues?: boolean;
  /** The names in use beside a table, in lower case. The tables of one schema get the same set. */
  namesBeside(table: string): Promise<Set<string>>;
  /** Adds all rules or none. Returns the reason if the server refuses them. */
  add(target: Target, rules: readonly Rule[]): Promise<string | undefined>;
  /** For a server whose counters do not follow the ids of new rows. */
  raiseCounters?(tables: readonly Target[]): Promise<string | undefined>;
}

export interface Target extends TargetNames {
  readonly source: CopiedTable;
  /** The name of the table without its schema and its quotes. */
  readonly bareName: string;
}

export type OpenBuilder<Options> = (
  options: Options,
  stage: StageContext,
) => Promise<Builder>;

const leftOutTexts: Record<LossKind, string | undefined> = {
  check: "Checks are left out",
  collation: "Collations are left out, so texts can compare in another way",
  comment: "Comments are left out",
  default: "Defaults that are expressions are left out",
  deferral: "Unique keys are checked at once, as DEFERRABLE is left out",
  generated: "Generated columns have their values, but not their expressions",
  identity: "Columns accept a given id, as GENERATED ALWAYS is left out",
  index:
    "Indexes with an expression, a condition or a special method are left out",
  partitioning: "Partitioned tables have become plain tables",
  policy: "Policies of row security are left out",
  prefix:
    "Indexes have only the start of a value, so they serve only queries with substr()",
  virtual: "Virtual tables have become plain tables",
  trigger: "Triggers are left out",
  "update time":
    "Columns do not get the time of an update, as ON UPDATE is left out",
  // The warnings about letter case and about types name these.
  case: undefined,
  labels: undefined,
  // These matter only to an application that moves.
  invisible: undefined,
  "zero default": undefined,
  zerofill: undefined,
};

/** Opens the writers. Before that, and with the lock of `replace`, it awaits `loosen`, which lets the tables take their rows. */
export type OpenSet = (loosen?: () => Promise<void>) => Promise<TargetSet>;

export async function withCompletion<Options extends TableOptions>(
  openSet: OpenSet,
  tables: readonly Options[],
  hasDrafts: boolean,
  openBuilder: OpenBuilder<Options>,
  stage: StageContext,
): Promise<TargetSet> {
  if (!tables.every(({ copied }) => copied)) return await openSet();
  const open = () => openBuilder(tables[0]!, stage);
  const upkeep = new Upkeep(
    tables,
    targetsOf(tables, []),
    hasDrafts,
    open,
    stage.log,
  );
  await using opened = new AsyncDisposableStack();
  opened.defer(() => upkeep.close());
  const set = opened.adopt(
    await openSet(() => upkeep.loosen()),
    async (it) => await it.close?.(),
  );
  const resources = opened.move();
  return {
    ...completed(set, new Completion(tables, open, upkeep), stage),
    writes: set.writes.map((write, n) => upkeep.guarded(write, n)),
    close: () => resources.disposeAsync(),
  };
}

function completed(
  set: TargetSet,
  completion: Completion,
  stage: StageContext,
): TargetSet {
  const { draft, swap, finish } = set;
  if (!draft || !swap) {
    return {
      ...set,
      async finish(waitMs) {
        await finish?.(waitMs);
        await completion.buildNew([]);
        await completion.end(stage.log);
      },
    };
  }
  return {
    ...set,
    async draft(written) {
      const found = await draft(written);
      await completion.buildNew(found.parts!.map(({ name }) => name));
      return found;
    },
    async swap(drafts) {
      if (!await swap(drafts)) return false;
      await completion.end(stage.log).catch((error) => {
        throw new ConveyorError(
          Code.Unknown,
          `The tables have their new rows, but can lack counters and foreign keys: ${
            messageOf(error)
          }`,
        );
      });
      return true;
    },
  };
}

class Completion {
  readonly #tables: readonly TableOptions[];
  readonly #open: () => Promise<Builder>;
  readonly #upkeep: Upkeep;
  /** The names for each warning. */
  readonly #notes = new Map<string, string[]>();
  #drafts: readonly string[] = [];
  #family = "";

  constructor(
    tables: readonly TableOptions[],
    open: () => Promise<Builder>,
    upkeep: Upkeep,
  ) {
    this.#upkeep = upkeep;
    this.#tables = tables;
    this.#open = open;
  }

  /** `drafts` is empty if the rows are in the tables themselves. */
  async buildNew(drafts: readonly string[]): Promise<void> {
    const all = targetsOf(this.#tables, this.#drafts = drafts),
      created = all.filter(isCreated);
    if (created.length === 0) return;
    await using builder = await this.#open();
    this.#family = builder.family;
    for (const target of created) {
      await this.#add(builder, target, rulesOf(target.source));
    }
    await this.#addKeys(builder, all, true);
    await this.#raise(builder, created);
  }

  async end(log: Log): Promise<void> {
    const all = targetsOf(this.#tables, []), created = all.filter(isCreated);
    const hasOlder = created.length < all.length;
    if (hasOlder) await this.#upkeep.tighten(this.#add.bind(this));
    await using builder = await this.#open();
    if (hasOlder) {
      await this.#addKeys(builder, all, false);
      await this.#raise(builder, all.filter((it) => !isCreated(it)));
    }
    await this.#upkeep.record(builder);
    for (const { source: { name, definition, created: made } } of created) {
      this.#note(
        "Columns have another type than at the source",
        ...made!.retyped,
      );
      const folded = lostNames(definition, "case");
      if (folded.length > 0 && definition.family !== this.#family) {
        this.#note(
          `Texts no longer ignore their case, so "a" does not find "A"`,
          `${name} (${folded.join(", ")})`,
        );
      }
      for (const [kind, part] of definition.losses) {
        const text = leftOutTexts[kind];
        if (!text || kind === "prefix" && !builder.cutsLongValues) continue;
        this.#note(text, part ? `${name}.${part}` : name);
      }
    }
    for (const [text, names] of this.#notes) {
      if (names.length > 0) {
        log.warn(text, {
          names: names.join(text === refusedText ? "; " : ", "),
        }, leftOut);
      }
    }
  }

  /** Gives the new tables the foreign keys whose parent is new too, or the others. */
  async #addKeys(builder: Builder, targets: readonly Target[], ofNew: boolean) {
    const all = targets
      .map((target, n) => ({ target, options: this.#tables[n]! }));
    const namesIn = ({ target }: KeyedTable) =>
      target.source.created?.nameOf ?? String;
    for (const table of all.filter((it) => isCreated(it.target))) {
      const { target } = table;
      const isDraft = target.current !== target.table;
      const keys = planKeys(table, all, isDraft, namesIn)
        .filter(({ parent }) => (!parent || isCreated(parent)) === ofNew);
      for (const { source, parent } of keys.filter((it) => !it.rule)) {
        const columns = source.columns.join(", ");
        this.#note(
          parent
            ? "Foreign keys that form a cycle are left out, because a later update could send a row before its parent"
            : "Foreign keys to tables outside of the copy are left out",
          `${target.source.name} (${columns}) to ${source.parent.name}`,
        );
      }
      await this.#add(builder, target, keys.flatMap((it) => it.rule ?? []));
    }
  }

  /** The server reads the table once for all rules. If it refuses them, each is tried alone. A refusal of one in `known` is no news. */
  async #add(
    builder: Builder,
    target: Target,
    rules: readonly Rule[],
    known?: ReadonlySet<Rule>,
  ): Promise<readonly Rule[]> {
    const { source } = target;
    const shares = ({ kind }: Rule) => kind === builder.sharesNames;
    const taken = rules.some(shares)
      ? await this.#namesBeside(builder, target)
      : undefined;
    const named = rules.map((rule) =>
      "column" in rule ? rule : {
        ...rule,
        name: freeName(target.bareName, rule, shares(rule) ? taken : undefined),
      }
    );
    if (named.length > 1 && !await builder.add(target, named)) return rules;
    const added: Rule[] = [];
    for (const [n, rule] of named.entries()) {
      const reason = await builder.add(target, [rule]);
      if (!reason) added.push(rules[n]!);
      if (!reason || known?.has(rules[n]!)) continue;
      const columns = columnsOf(rule);
      const kind = "isUnique" in rule && rule.isUnique
        ? "unique index"
        : rule.kind;
      this.#note(
        refusedText,
        `${kind} of ${source.name} (${columns.join(", ")}): ${
          this.#withoutDrafts(reason)
        }`,
      );
    }
    return added;
  }

  /** Users know only their tables. */
  #withoutDrafts(text: string): string {
    return this.#drafts.reduce(
      (text, draft, n) =>
        text.replaceAll(
          draft.split(".").at(-1)!,
          () => bareNameOf(this.#tables[n]!.table),
        ),
      text,
    );
  }

  /** The drafts do not have the names of their tables and primary keys yet. */
  async #namesBeside(builder: Builder, { table }: Target) {
    const taken = await builder.namesBeside(table);
    for (const each of this.#tables) {
      const name = bareNameOf(each.table).toLowerCase();
      taken.add(name).add(`${name}_pkey`);
    }
    return taken;
  }

  async #raise(builder: Builder, targets: readonly Target[]): Promise<void> {
    const reason = await builder.raiseCounters?.(targets);
    if (reason) {
      this.#note(refusedText, `the next numbers of counters: ${reason}`);
    }
  }

  #note(text: string, ...names: readonly string[]): void {
    this.#notes.getOrInsert(text, []).push(...names);
  }
}

const refusedText =
  "The target has refused these, so the rows stay without them";

function targetsOf(
  tables: readonly TableOptions[],
  drafts: readonly string[],
): readonly Target[] {
  return tables.map(({ table, copied }, n) => ({
    table,
    current: drafts[n] ?? table,
    source: copied!,
    bareName: bareNameOf(table),
  }));
}

function bareNameOf(table: string): string {
  return table.split(".").at(-1)!.replace(/["`]/g, "");
}

function isCreated({ source }: Target): boolean {
  return source.created !== undefined;
}
