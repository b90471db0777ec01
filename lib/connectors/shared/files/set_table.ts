/** One table of a set, with a stage of its own. So what its reader decides about columns holds for no other table. */
import { logTo } from "../../../base/log.ts";
import {
  type DataType,
  isSameType,
  unknownType,
} from "../column_types/data_type.ts";
import { joined } from "../column_types/widening.ts";
import type {
  StageContext,
  StageMemory,
  TableName,
} from "../contract/contract.ts";
import { typeName } from "../contract/snapshot.ts";

export class SetTable implements TableName {
  /** As in SQLite, which has no schemas either. */
  readonly schema = "main";
  readonly name: string;
  /** With these, the source reads only this table. */
  readonly options: object | undefined;
  readonly stage: StageContext;
  /** The names that a header or a type has shown so far. */
  readonly columns = new Set<string>();
  readonly #memory: StageMemory | undefined;
  #type = unknownType;

  constructor(name: string, options: object | undefined, outer: StageContext) {
    this.name = name;
    this.options = options;
    const memory = this.#memory = outer.memory;
    this.stage = {
      ...outer,
      table: this,
      setLog: outer.log,
      log: logTo(({ level, message, fields, problem }) =>
        outer.log[level](message, { table: name, ...fields }, problem)
      ),
      types: {
        announce: (type) => this.announce(type),
        load: () =>
          Promise.resolve({ atSource: this.#type, earlier: unknownType }),
      },
      ...memory && {
        memory: {
          load: (key) => memory.load(`${key} of ${name}`),
          save: (key, text) => memory.save(`${key} of ${name}`, text),
        },
      },
    };
  }

  async announce(given: DataType): Promise<void> {
    const type = joined(this.#type, given);
    if (isSameType(type, this.#type)) return;
    await this.#memory?.save(typeName(this.name), JSON.stringify(type));
    this.#type = type;
    if (type.kind !== "object") return;
    for (const [name] of type.fields) this.columns.add(name);
  }

  /** A header without rows gives columns of text. */
  async endWithoutRows(): Promise<void> {
    if (this.#type.kind !== "null") return;
    const fields = [...this.columns].map((name) =>
      [name, { kind: "string" }] as const
    );
    await this.announce({ kind: "object", name: "", fields });
  }
}
