/**
 * Says where a connector resumes, in the terms of its server. Viewers may read these words, so they have
 * no key of a row. The own cursor of a service or a function can hold a secret, and is not shown.
 */
import { cursorIn, cursorKey } from "../../connector/cursor/cursor_store.ts";
import type { State } from "../../metadata/state/state.ts";

type Words = (...parts: string[]) => string;

const forms: readonly (readonly [RegExp, Words])[] = [
  [/^kafka:.*@[-\d~.]+:(\d+)$/, (offset) => `at offset ${offset}`],
  [/^([\w.-]+=kafka:.*)$/, topicsWords],
  [/^nats (\S+) \d+ \S+ start$/, (name) => `at the start of stream ${name}`],
  [
    /^nats (\S+) \d+ \S+ (\d+) (\d+)$/,
    (name, number, ns) =>
      `after message ${number} of stream ${name}${storedAt(ns)}`,
  ],
  [/^buffer \d+ 0 /, () => "at the start of the buffer"],
  [
    /^buffer \d+ (\d+) (\d+) (\d+)/,
    (number, ns, left) =>
      `${left === "0" ? "after" : "in"} batch ${number} of the buffer${
        storedAt(ns)
      }`,
  ],
  [/^redis \S+ 0-0\b/, () => "at the start of the stream"],
  [/^redis \S+ (\d+-\d+)/, (id) => `after entry ${id}`],
  [
    /(?:^|\n)postgres:\d+:\d+:.*:(\w+)@(\d+):(\d+):\d+$/,
    (slot, commit, change) =>
      `${change === "0" ? "at" : "in the transaction that commits at"} LSN ${
        lsnText(BigInt(commit))
      } of slot ${slot}`,
  ],
  [/^file:(\S*)(.*)$/, filesWords],
  [/^s3:(\S+) \S+ (\S*)(?: \S+ \d+ (\d+))?$/, objectsWords],
  [/^generate:(\d+)$/, (count) => `after record ${count}`],
  [/^function:(\d+):/, (count) => `after page ${count}`],
];

/** The words for each partition of a source. A partition that was reset has none. */
export function cursorsInWords(
  state: Pick<State, "checkpoints" | "position">,
  sourceId: string,
): Map<number, string> {
  const later = state.checkpoints.under(`${sourceId}/`)
    .map(({ serviceId }) => parseInt(serviceId.slice(sourceId.length + 1)));
  const found = new Map<number, string>();
  for (const partition of [0, ...later.filter((each) => each > 0)]) {
    const words = cursorInWords(state, sourceId, partition);
    if (words !== undefined) found.set(partition, words);
  }
  return found;
}

function cursorInWords(
  state: Pick<State, "checkpoints" | "position">,
  sourceId: string,
  partition: number,
): string | undefined {
  const saved = cursorIn(state.checkpoints.get(cursorKey(sourceId, partition)));
  const { epoch = 0 } = state.position(sourceId, partition) ?? {};
  return saved?.epoch === epoch ? wordsOf(saved.cursor ?? "") : undefined;
}

export function wordsOf(cursor: string): string | undefined {
  for (const [form, words] of forms) {
    const parts = form.exec(cursor);
    if (parts) return words(...parts.slice(1));
  }
  return undefined;
}

function topicsWords(entries: string): string {
  const places = entries.split(" ").map((entry) =>
    entry.replace(/^(.*)=.*:(\d+)$/, "$2 of $1")
  );
  const more = places.splice(3).length;
  return `at offset ${places.join(", ")}${
    more > 0 ? `, and in ${plural(more, "more topic")}` : ""
  }`;
}

/** A cursor knows a file by its inode, and not by its name. */
function filesWords(spans: string, bookmarks: string): string {
  const begun = bookmarks.split(" ").slice(1).map((each) => each.split(":"))
    .filter(([, , byte]) => byte !== "0");
  const sum = (at: number): number =>
    begun.reduce((sum, parts) => sum + Number(parts[at]), 0);
  const closed = countIn(spans);
  if (begun.length + closed === 0) return "at the start of the files";
  return `after ${
    [
      ...closed > 0 ? [plural(closed, "whole file")] : [],
      ...begun.length > 0
        ? [
          `${plural(sum(3), "line")} (${plural(sum(2), "byte")}) of ${
            plural(begun.length, "file")
          }`,
        ]
        : [],
    ].join(", and ")
  }`;
}

function objectsWords(spans: string, versions: string, line?: string): string {
  const read = versions.split(",").filter((each) => /[^!]$/.test(each));
  const whole = plural(countIn(spans) + read.length, "whole object");
  return line === undefined
    ? `after ${whole}`
    : `after ${whole}, and ${plural(Number(line), "line")} of the next`;
}

/** The number of files or objects in the text of `ReadSpans`. The span of an old cursor has no true count. */
function countIn(spans: string): number {
  return spans.split(";").slice(1)
    .map((span) => parseInt(span.split(".")[2]!, 36))
    .reduce((sum, count) => count < 2 ** 48 ? sum + count : sum, 0);
}

function storedAt(ns: string): string {
  const time = new Date(Number(ns.slice(0, -6))).toJSON();
  return ns === "0" || !time ? "" : `, stored ${time.slice(0, 19)}Z`;
}

function lsnText(lsn: bigint): string {
  return [lsn >> 32n, lsn & 0xffff_ffffn]
    .map((half) => half.toString(16).toUpperCase()).join("/");
}

function plural(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}
