/**
 * Decodes version 1 of PostgreSQL's logical replication messages. Values go from the server's text
 * straight to JSON text, so numbers keep their digits and times keep their microseconds.
 */
import type { Buffer } from "node:buffer";

export type Message =
  | {
    readonly kind: "begin";
    readonly commitLsn: bigint;
    readonly micros: bigint;
  }
  | { readonly kind: "commit"; readonly endLsn: bigint }
  | Change;

export interface Change {
  readonly kind: "insert" | "update" | "delete" | "truncate";
  readonly relation: Relation;
  /** Only the columns of the replica identity have values. */
  readonly before?: Tuple | undefined;
  readonly after?: Tuple | undefined;
}

/** The JSON text of each column. Undefined if the server did not send the value. */
export type Tuple = readonly (string | undefined)[];

export interface Relation {
  readonly id: number;
  /** `schema.table` */
  readonly name: string;
  readonly hasFullIdentity: boolean;
  readonly columns: readonly {
    readonly name: string;
    readonly type: number;
    readonly inIdentity: boolean;
  }[];
}

/** PostgreSQL counts time from the year 2000. */
export const epochMicros = 946_684_800_000_000n;

/** Decodes the messages of one connection. */
export class Pgoutput {
  readonly #relations = new Map<number, Relation>();

  decode(bytes: Buffer): readonly Message[] {
    const input = new Input(bytes);
    switch (input.letter()) {
      case "B":
        return [{
          kind: "begin",
          commitLsn: input.uint64(),
          micros: input.uint64() + epochMicros,
        }];
      case "C":
        // Flags and the start of the commit come first.
        return [{ kind: "commit", endLsn: input.skip(9).uint64() }];
      case "R": {
        const relation = readRelation(input);
        this.#relations.set(relation.id, relation);
        return [];
      }
      case "I":
        return [this.#change("insert", input)];
      case "U":
        return [this.#change("update", input)];
      case "D":
        return [this.#change("delete", input)];
      case "T": {
        const length = input.uint(4);
        input.skip(1); // CASCADE and RESTART IDENTITY
        return Array.from(
          { length },
          () => ({ kind: "truncate", relation: this.#relation(input) }),
        );
      }
      default:
        // Names of types and origins are not needed.
        return [];
    }
  }

  #relation(input: Input): Relation {
    // The server describes each table before its first change.
    return this.#relations.get(input.uint(4))!;
  }

  #change(kind: Change["kind"], input: Input): Change {
    const relation = this.#relation(input);
    const part = input.letter();
    const tuple = readTuple(input, relation);
    if (part === "N") return { kind, relation, after: tuple };
    const before = tuple.map((value, at) =>
      relation.columns[at]!.inIdentity ? value : undefined
    );
    if (kind === "delete") return { kind, relation, before };
    // An update omits large values (TOAST) that it did not change. The old row may have them.
    const after = readTuple(input.skip(1), relation).map((value, at) =>
      value ?? before[at]
    );
    return { kind, relation, before, after };
  }
}

function readRelation(input: Input): Relation {
  return {
    id: input.uint(4),
    name: `${input.name()}.${input.name()}`,
    hasFullIdentity: input.letter() === "f",
    columns: Array.from({ length: input.uint(2) }, () => {
      const inIdentity = input.uint(1) === 1;
      const column = { inIdentity, name: input.name(), type: input.uint(4) };
      input.skip(4); // the modifier of the type
      return column;
    }),
  };
}

function readTuple(input: Input, { columns }: Relation): Tuple {
  input.skip(2); // the number of columns
  return columns.map(({ type }) => {
    const form = input.letter();
    if (form !== "t") return form === "n" ? "null" : undefined;
    return jsonOf(type, input.text(input.uint(4)));
  });
}

function jsonOf(type: number, text: string): string {
  switch (type) {
    case 16: // boolean
      return `${text === "t"}`;
    case 20: // bigint
    case 21: // smallint
    case 23: // integer
    case 3802: // jsonb
      return text;
    case 700: // real
    case 701: // double precision
    case 1700: // numeric
      return /\d$/.test(text) ? text : `"${text}"`;
    case 114: // json
      return text.replace(/[\r\n]/g, " ");
    case 1114: // timestamp
    case 1184: // timestamp with time zone, in UTC
      return `"${text.replace(" ", "T").replace("+00", "Z")}"`;
    default:
      return JSON.stringify(text);
  }
}

/** Reads the fields of a message in order. */
class Input {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  skip(length: number): this {
    this.#at += length;
    return this;
  }

  uint(length: number): number {
    return this.#bytes.readUIntBE(this.skip(length).#at - length, length);
  }

  uint64(): bigint {
    return this.#bytes.readBigUInt64BE(this.skip(8).#at - 8);
  }

  letter(): string {
    return String.fromCharCode(this.uint(1));
  }

  text(length: number): string {
    return this.#bytes.toString("utf8", this.#at, this.skip(length).#at);
  }

  /** A text that ends with a zero byte. */
  name(): string {
    const name = this.text(this.#bytes.indexOf(0, this.#at) - this.#at);
    this.skip(1);
    return name;
  }
}
