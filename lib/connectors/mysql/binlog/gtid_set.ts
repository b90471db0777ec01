/**
 * Sets of transactions. MySQL lists ranges of numbers for each server and tag: `UUID:1-5:8:tag:1-2`.
 * MariaDB names the last transaction of each domain, as `DOMAIN-SERVER-NUMBER`.
 */
import { ByteWriter } from "../../../core/records/byte_writer.ts";

export interface Gtid {
  /** In MySQL `UUID` or `UUID:tag`, in MariaDB the domain. */
  readonly source: string;
  readonly number: bigint;
  /** Only in MariaDB: the server that made the transaction. */
  readonly server?: number | undefined;
}

/** Both ends are included. */
type Range = readonly [from: bigint, to: bigint];

interface Entry extends Pick<Gtid, "source" | "server"> {
  /** In order, and apart. A domain has one range, from 1. */
  readonly ranges: readonly Range[];
}

export function gtidText({ source, server, number }: Gtid): string {
  return server === undefined
    ? `${source}:${number}`
    : `${source}-${server}-${number}`;
}

export class GtidSet {
  readonly #entries: readonly Entry[];

  private constructor(entries: readonly Entry[]) {
    this.#entries = entries;
  }

  /** Takes the text of either server. Throws a SyntaxError for other text. */
  static parse(text: string): GtidSet {
    let set = new GtidSet([]);
    for (const part of text.toLowerCase().split(/[,\s]+/).filter(Boolean)) {
      const [, domain, server, last] = /^(\d+)-(\d+)-(\d+)$/.exec(part) ?? [];
      if (domain) {
        const number = BigInt(last!);
        set = set.with({ source: domain, server: Number(server), number });
        continue;
      }
      if (!/^[\da-f-]{36}(:(\d+(-\d+)?|[a-z_]\w*))+$/.test(part)) {
        throw new SyntaxError(`"${part}" is no set of GTIDs`);
      }
      let source = part.slice(0, 36);
      for (const item of part.slice(37).split(":")) {
        const [from, to = from] = item.split("-") as [string, string?];
        if (/^\d/.test(item)) {
          set = set.#adding(source, [BigInt(from), BigInt(to)]);
        } else source = `${part.slice(0, 36)}:${item}`;
      }
    }
    return set;
  }

  get isEmpty(): boolean {
    return this.#entries.length === 0;
  }

  get count(): number {
    return this.#entries.flatMap(({ ranges }) => ranges)
      .reduce((sum, [from, to]) => sum + Number(to - from) + 1, 0);
  }

  /** The highest transaction of each source. */
  get lasts(): Gtid[] {
    return this.#entries.map(({ source, server, ranges }) => ({
      source,
      server,
      number: ranges.at(-1)![1],
    }));
  }

  has({ source, number }: Gtid): boolean {
    return this.#rangesOf(source)
      .some(([from, to]) => from <= number && number <= to);
  }

  covers(other: GtidSet): boolean {
    return other.minus(this).isEmpty;
  }

  with({ source, server, number }: Gtid): GtidSet {
    const [latest] = this.#entries, range = latest?.ranges.at(-1);
    // The usual case. Each record in flight keeps such a set, and these arrays have no spare room.
    if (latest?.source === source && range![1] + 1n === number) {
      const ranges = latest.ranges.with(-1, [range![0], number]);
      return new GtidSet(this.#entries.with(0, { source, server, ranges }));
    }
    return server === undefined
      ? this.#adding(source, [number, number])
      : this.#replacing({ source, server, ranges: [[1n, number]] });
  }

  /** The set before the last transaction of a source. MariaDB also takes a number that was another server's. */
  before({ source, server, number }: Gtid): GtidSet {
    const ranges = subtract(this.#rangesOf(source), [[number, number]]);
    return this.#replacing({ source, server, ranges });
  }

  union(other: GtidSet): GtidSet {
    return other.minus(this).#entries.reduce<GtidSet>(
      (set, { source, server, ranges }) =>
        server === undefined
          ? ranges.reduce((set, range) => set.#adding(source, range), set)
          : set.with({ source, server, number: ranges.at(-1)![1] }),
      this,
    );
  }

  /** For a domain, the result can only be counted and printed. */
  minus(other: GtidSet): GtidSet {
    return new GtidSet(
      this.#entries.map((entry) => ({
        ...entry,
        ranges: subtract(entry.ranges, other.#rangesOf(entry.source)),
      })).filter(({ ranges }) => ranges.length > 0),
    );
  }

  toString(): string {
    return this.#entries.map(({ source, server, ranges }) => {
      if (server === undefined) {
        const texts = ranges.map(([from, to]) =>
          from === to ? from : `${from}-${to}`
        );
        return `${source}:${texts.join(":")}`;
      }
      const [from, to] = ranges.at(-1)!, head = `${source}-${server}-`;
      return from > 1n && from < to ? `${head}${from} to ${to}` : head + to;
    }).sort().join();
  }

  /** The form in which MySQL takes a set from a replica. Servers before 8.3 know only the form without tags. */
  encode(): Uint8Array {
    const out = new ByteWriter(), entries = this.#entries;
    const add = (value: bigint): void => {
      out.reserve(8);
      out.view.setBigUint64((out.length += 8) - 8, value, true);
    };
    const hasTags = entries.some(({ source }) => source.includes(":"));
    const count = BigInt(entries.length);
    add(hasTags ? 1n << 56n | count << 8n | 1n : count);
    for (const { source, ranges } of entries) {
      const [uuid, tag = ""] = source.split(":") as [string, string?];
      out.raw(Uint8Array.fromHex(uuid.replaceAll("-", "")));
      if (hasTags) out.byte(tag.length << 1).text(tag);
      add(BigInt(ranges.length));
      for (const [from, to] of ranges) [from, to + 1n].forEach(add);
    }
    return out.written;
  }

  #rangesOf(source: string): readonly Range[] {
    return this.#entries.find((it) => it.source === source)?.ranges ?? [];
  }

  #adding(source: string, [from, to]: Range): GtidSet {
    const ranges: Range[] = [];
    let place = 0;
    for (const range of this.#rangesOf(source)) {
      if (range[1] + 1n < from) place = ranges.push(range);
      else if (range[0] > to + 1n) ranges.push(range);
      else {
        if (range[0] < from) from = range[0];
        if (range[1] > to) to = range[1];
      }
    }
    ranges.splice(place, 0, [from, to]);
    return this.#replacing({ source, server: undefined, ranges });
  }

  #replacing(entry: Entry): GtidSet {
    const others = this.#entries.filter((it) => it.source !== entry.source);
    if (entry.ranges.length > 0) others.unshift(entry);
    return new GtidSet(others);
  }
}

function subtract(
  ranges: readonly Range[],
  others: readonly Range[],
): readonly Range[] {
  return others.reduce(
    (rest, [cutFrom, cutTo]) =>
      rest.flatMap(([from, to]): Range[] => [
        [from, to < cutFrom ? to : cutFrom - 1n],
        [from > cutTo ? from : cutTo + 1n, to],
      ]).filter(([from, to]) => from <= to),
    ranges,
  );
}
