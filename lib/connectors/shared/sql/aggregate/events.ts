/** Finds the page, the group and the inputs of each record, and refuses the records that cannot be counted. */
import { changeStreamEntries } from "../../../../core/records/removal_marks.ts";
import { hash } from "node:crypto";
import { Code, ConveyorError, quote } from "../../../../base/errors.ts";
import type { BatchView } from "../../../../core/records/batch_view.ts";
import { ByteWriter } from "../../../../core/records/byte_writer.ts";
import {
  fieldNamed,
  type RecordField,
} from "../../../../core/records/field.ts";
import { isNotice } from "../../sink/notices.ts";
import { isTombstone } from "../../../../core/records/tombstone.ts";
import { groupCharsMax, totalDigitsMax } from "../limits.ts";
import { decimalOf, shortDecimal } from "./decimal.ts";
import type { Definition } from "./definition.ts";
import type { Value, WindowOptions } from "./options.ts";
import { type PageEntry, PageFinder } from "./pages.ts";
import { RecordTexts } from "./record_texts.ts";
import { timeReader, timeRule, utcTime } from "./times.ts";
import type { Input } from "./totals.ts";
import { type Window, windowFinder } from "./windows.ts";

export interface Event {
  /** The record's place in its batch. */
  readonly i: number;
  readonly place: PageEntry;
  /** The events of one row share this object. */
  readonly group: Group;
  readonly inputs: readonly Input[];
}

export interface Group {
  /** The row's `_conveyor_group`. */
  readonly key: string;
  readonly window: Window | undefined;
  readonly by: readonly (string | null)[];
}

/** The groups that differ only in their windows. */
interface Series {
  readonly digest: string;
  readonly groups: Map<number, Group>;
}

const opField = fieldNamed("json.op")!;
/** The operations of the sources of changes, and Debezium's letters for them. */
const changeOp = /^(update|delete|truncate|[udt])$/;

/** Reads the records of one batch. */
export class EventReader {
  readonly #batch: BatchView;
  readonly #definition: Definition;
  readonly #pages: PageFinder;
  readonly #texts: RecordTexts;
  readonly #window: (() => Window) | undefined;
  readonly #key = new ByteWriter();
  readonly #series = new Map<string | null, Series>();

  constructor(batch: BatchView, definition: Definition, pipelineId: string) {
    this.#batch = batch;
    this.#definition = definition;
    this.#pages = new PageFinder(pipelineId);
    this.#texts = new RecordTexts(batch);
    this.#window = definition.window && this.#windowReader(definition.window);
  }

  /** Undefined for the notice of a table, which is no event. Throws InvalidArgument. */
  read(i: number): Event | undefined {
    const batch = this.#batch, type = batch.recordType(i);
    if (isNotice(batch, i)) return undefined;
    this.#texts.moveTo(i);
    this.#refuseChange(i, type);
    const place = this.#place(i), group = this.#group();
    const inputs = this.#definition.values.map((it) => this.#input(it));
    return { i, place, group, inputs };
  }

  /** The type shows a change also after a function has taken the row out of it. */
  #refuseChange(i: number, type: string): void {
    const batch = this.#batch, texts = this.#texts;
    if (isTombstone(batch, i)) {
      throw changeRefusal("a tombstone", "Give the source tombstones: skip");
    }
    const isEnvelope = texts.has("before") || texts.has("after");
    if (!isEnvelope && type === "") return;
    const op = isEnvelope && texts.text(opField) ||
      type.slice(type.lastIndexOf(".") + 1);
    if (!changeOp.test(op)) return;
    // Groups by the operation count the changes themselves.
    const part = isEnvelope ? opField.part : "type";
    if (this.#definition.by.some(({ field }) => field.part === part)) return;
    const metadata = batch.metadata(i);
    if (isEnvelope || changeStreamEntries.some((name) => name in metadata)) {
      throw changeRefusal(
        `the change ${quote(op)} of a row`,
        `Let a function drop such changes, or use a mirror with a view. To count the changes themselves, add ${part} to "by"`,
      );
    }
  }

  #place(i: number): PageEntry {
    const { id } = this.#definition;
    if (!id) {
      this.#key.length = 0;
      this.#batch.writeIdempotencyKey(i, this.#key);
      return this.#pages.ofKey(this.#key);
    }
    const parts = id.map((field) => {
      const text = this.#texts.text(field);
      if (text && text.isWellFormed()) return text;
      throw this.#refusal("id", field, "must be a number or a text", text);
    });
    // The lengths keep the parts apart, and the last digits stay at the end.
    return this.#pages.ofId(parts.reduce((a, b) => `${a.length}:${a}:${b}`));
  }

  #group(): Group {
    const window = this.#window?.(), start = window?.start ?? 0;
    const by = this.#definition.by
      .map(({ field }) => this.#texts.text(field, true) ?? null);
    const name = by.length === 1 ? by[0]! : JSON.stringify(by);
    let series = this.#series.get(name);
    if (!series) this.#series.set(name, series = this.#newSeries(by));
    let group = series.groups.get(start);
    if (!group) {
      group = { key: `${start}:${series.digest}`, window, by };
      series.groups.set(start, group);
    }
    return group;
  }

  #newSeries(by: Group["by"]): Series {
    for (const [at, text] of by.entries()) {
      if (text && (text.length > groupCharsMax || !text.isWellFormed())) {
        const rule =
          `must have at most ${groupCharsMax} characters, and no half of a surrogate pair`;
        throw this.#refusal(
          "group",
          this.#definition.by[at]!.field,
          rule,
          text,
        );
      }
    }
    const digest = hash("sha256", JSON.stringify(by), "hex").slice(0, 32);
    return { digest, groups: new Map() };
  }

  #windowReader(options: WindowOptions): () => Window {
    const timeIn = timeReader(options), windowAt = windowFinder(options);
    return () => {
      const usual = this.#texts.inPlace(options.time, utcTime);
      if (usual !== undefined) return windowAt(usual);
      const text = this.#texts.text(options.time), time = timeIn(text ?? "");
      if (time !== undefined) return windowAt(time);
      throw this.#refusal("time", options.time, timeRule(options), text);
    };
  }

  #input({ kind, field }: Value): Input {
    if (!field) return true;
    const short = this.#texts.inPlace(field, shortDecimal);
    if (short) return kind === "count" || short;
    const text = this.#texts.text(field);
    if (kind === "count") return text === undefined ? undefined : true;
    if (!text) return undefined;
    const number = decimalOf(text);
    if (number) return number;
    const rule =
      `must be a number such as 12.5, with at most ${totalDigitsMax} digits on each side of the point`;
    throw this.#refusal("value", field, rule, text);
  }

  #refusal(
    role: string,
    field: RecordField,
    rule: string,
    text: string | undefined,
  ): ConveyorError {
    const found = text === undefined ? "none" : quote(text);
    const fault = `The ${role} ${field.part} ${rule}, found ${found}`;
    const note = text === undefined && this.#texts.otherCaseNote(field);
    return new ConveyorError(
      Code.InvalidArgument,
      note ? `${fault}. ${note}` : fault,
    );
  }
}

function changeRefusal(what: string, wayOut: string): ConveyorError {
  return new ConveyorError(
    Code.InvalidArgument,
    `The record is ${what}, and "aggregate" cannot take back what it has counted. ${wayOut}`,
  );
}
