/**
 * Splits a request into one JSON record for each span, log record or data point. A record has all
 * fields of its kind, also the unset ones, so that a table sees the same columns each time.
 */
import type { MessageInit } from "../../../proto/codec.ts";
import type { Record } from "../../../proto/messages/common.ts";
import { Code, ConveyorError } from "../../base/errors.ts";
import { unreadableType } from "../../base/unreadable_type.ts";
import { ByteWriter } from "../../core/records/byte_writer.ts";
import { writeTime } from "../shared/formats/times.ts";
import { otlpItemBytesMax, otlpItemsMax } from "./limits.ts";
import type { Signal } from "./definition.ts";
import {
  anyValue,
  type Field,
  keyValue,
  logRecord,
  type Message,
  metric,
  requests,
  resource,
  scope,
  span,
} from "./messages.ts";
import { countItems, faultOf, readAs } from "./protocol.ts";
import { Uniqueness } from "./request_keys.ts";
import { decode, type Tree } from "./transcoding.ts";

export const itemTypes = {
  traces: "otlp.span",
  metrics: "otlp.data_point",
  logs: "otlp.log_record",
} as const;

/** A request that makes too many records or bytes. A retry cannot help. */
export class TooManyItems extends ConveyorError {
  constructor() {
    super(
      Code.InvalidArgument,
      `The request must make at most ${otlpItemsMax} records with ${otlpItemBytesMax} bytes in all: send smaller batches`,
    );
  }
}

export interface Split {
  readonly records: readonly MessageInit<Record>[];
  /** True if an equal request must be a retry. */
  readonly isUnique: boolean;
}

/** Throws InvalidArgument. An item that cannot be read becomes an unreadable record with its bytes. */
export function itemRecords(signal: Signal, request: Uint8Array): Split {
  if (countItems(signal, request) > otlpItemsMax) throw new TooManyItems();
  const tree = readAs(signal, () => decode(requests[signal], request, true));
  const out = new ByteWriter();
  const records: MessageInit<Record>[] = [];
  const ends = [0];
  const uniqueness = new Uniqueness();
  for (const { message, items, shared, areEvents } of groupsOf(signal, tree)) {
    for (const bytes of items) {
      try {
        const item = decode(message, bytes);
        const nanos = writeItem(out, message, item, shared);
        uniqueness.add(areEvents || message !== span && nanos === 0n, nanos);
        uniqueness.add(false, nanosOf(item.observedTimeUnixNano));
        const eventTime = nanos === 0n ? undefined : {
          seconds: nanos / 1_000_000_000n,
          nanos: Number(nanos % 1_000_000_000n),
        };
        records.push({ recordType: itemTypes[signal], eventTime });
      } catch (thrown) {
        if (thrown instanceof TooManyItems) throw thrown;
        const error = `Cannot read an item of OTLP ${signal}: ${
          faultOf(thrown)
        }`;
        out.raw(bytes);
        uniqueness.add(areEvents, 0n);
        records.push({ recordType: unreadableType, metadata: { error } });
      }
      ends.push(out.length);
    }
  }
  return {
    records: records.map((record, at) => ({
      ...record,
      payload: out.bytes.subarray(ends[at], ends[at + 1]),
    })),
    isUnique: uniqueness.isCertain,
  };
}

interface Group {
  readonly message: Message;
  readonly items: readonly Uint8Array[];
  /** The members that all these items have, each with a comma after it. */
  readonly shared: readonly Uint8Array[];
  /** True for log records and deltas. */
  readonly areEvents: boolean;
}

function* groupsOf(signal: Signal, request: Tree): Generator<Group> {
  const resources = requests[signal].byNumber[1]!;
  const scopes = resources.message!.byNumber[2]!;
  const contents = scopes.message!.byNumber[2]!;
  for (const resourced of listAt<Tree>(request, resources)) {
    let origin: Uint8Array | undefined;
    for (const scoped of listAt<Tree>(resourced, scopes)) {
      if (!(contents.jsonName in scoped)) continue;
      origin ??= resourceMembers(resourced);
      const shared = [origin, holder("scope", scope, scoped).written];
      if (signal === "metrics") {
        for (const each of listAt<Tree>(scoped, contents)) {
          yield* pointsOf(each, shared);
        }
      } else {
        const items = listAt<Uint8Array>(scoped, contents);
        const areEvents = signal === "logs";
        yield { message: contents.message!, items, shared, areEvents };
      }
    }
  }
}

function* pointsOf(tree: Tree, shared: Group["shared"]): Generator<Group> {
  const kind = chosenOf(metric, tree);
  if (kind === undefined) return;
  const data = tree[kind.jsonName] as Tree;
  const points = kind.message!.byNumber[1]!;
  if (!(points.jsonName in data)) return;
  const out = new ByteWriter().text(`"type":"${kind.name}",`);
  writeMembers(out, metric, tree);
  writeMembers(out, kind.message!, data);
  yield {
    message: points.message!,
    items: listAt(data, points),
    shared: [out.written, ...shared],
    areEvents: data.aggregationTemporality === delta,
  };
}

/** `service` repeats an attribute, because a path such as `json.a.b` cannot name a key with a dot. */
function resourceMembers(resourced: Tree): Uint8Array {
  const { attributes = [] } = (resourced.resource ?? {}) as {
    attributes?: Tree[];
  };
  const name = attributes.findLast(({ key }) => key === "service.name");
  const out = holder("resource", resource, resourced).text('"service":');
  writeAny(out, name?.value as Tree | undefined);
  return out.byte(comma).written;
}

/** OTLP has the schema URL of a resource or a scope beside it. The record has it inside. */
function holder(name: string, message: Message, outer: Tree): ByteWriter {
  const out = new ByteWriter().text(`"${name}":{`);
  writeMembers(out, message, (outer[name] ?? {}) as Tree);
  return out.text(`"schema_url":${JSON.stringify(outer.schemaUrl ?? "")}},`);
}

/** Returns the time of the item in nanoseconds, or 0. */
function writeItem(
  out: ByteWriter,
  message: Message,
  item: Tree,
  shared: Group["shared"],
): bigint {
  const hasTime = nanosOf(item.timeUnixNano) !== 0n;
  if (message === logRecord && !hasTime) {
    item.timeUnixNano = item.observedTimeUnixNano;
  }
  const nanos = nanosOf(
    message === span ? item.startTimeUnixNano : item.timeUnixNano,
  );
  writeMembers(out.text("{"), message, item);
  if (message === span) {
    const end = nanosOf(item.endTimeUnixNano);
    out.text(`"duration_ns":${nanos && end ? end - nanos : null},`);
  } else if (message === logRecord) out.text(`"has_time":${hasTime},`);
  for (const members of shared) out.raw(members);
  close(out, "}");
  return nanos;
}

const comma = 0x2c;
const delta = 1;
export const instant = { form: "instant", digits: 9 } as const;
/**
 * An attribute or a body with bytes, NaN or an infinity is an object with one of these names, because a
 * text would lose its type. A map that looks like such an object is inside `kvlist_value`.
 */
export const taggedKinds: ReadonlySet<unknown> = new Set([
  "bytes_value",
  "double_value",
  "kvlist_value",
]);
const keys = new Map<Field, string>();

/** Leaves out the items of a message, and the kinds of a metric. */
function writeMembers(out: ByteWriter, message: Message, tree: Tree): void {
  for (const field of message.fields) {
    const value = tree[field.jsonName];
    if (field.name === "as_int") {
      const chosen = chosenOf(message, tree) ?? field;
      writeValue(out.text('"value":'), chosen, tree[chosen.jsonName]);
    } else if (field.label === "oneof" || field.label === "items") continue;
    else if (field.message === keyValue) {
      writePairs(out.text(keyOf(field)), value as Tree[] | undefined);
    } else if (field.isList) {
      writeList(out.text(keyOf(field)), field, value as unknown[] | undefined);
    } else writeValue(out.text(keyOf(field)), field, value);
    out.byte(comma);
  }
}

/** The name of a field in a record. */
export function memberName({ name }: Field): string {
  return name.replace("_unix_nano", "");
}

function keyOf(field: Field): string {
  let key = keys.get(field);
  if (key === undefined) {
    keys.set(field, key = `"${memberName(field)}":`);
  }
  return key;
}

function writeValue(out: ByteWriter, field: Field, value: unknown): void {
  const { type, label } = field;
  if (value === undefined && label !== undefined) return void out.text("null");
  switch (type) {
    case "message":
      if (field.message === anyValue) return writeAny(out, value as Tree);
      writeMembers(out.text("{"), field.message!, (value ?? {}) as Tree);
      return close(out, "}");
    case "string":
    case "bytes":
      return void out.text(JSON.stringify(value ?? ""));
    case "traceId":
    case "spanId":
      return void out.text(value ? `"${value}"` : "null");
    case "time": {
      const nanos = nanosOf(value);
      return nanos ? writeTime(out, nanos, instant) : void out.text("null");
    }
    case "enum":
      return void out.text(
        field.name === "severity_number"
          ? `${value ?? 0}`
          : `"${field.names![value as number ?? 0] ?? value}"`,
      );
    case "double":
      return void out.text(doubleText(value as number | string ?? 0));
    case "bool":
      return void out.text(`${value ?? false}`);
    default:
      out.text(`${value ?? 0}`);
  }
}

/** A whole double keeps a point, so that a sink does not infer a column of integers from it. */
function doubleText(value: number | string): string {
  const text = `${value}`;
  if (/^-?\d+$/.test(text)) return `${text}.0`;
  return typeof value === "string" ? `"${text}"` : text;
}

function writeAny(out: ByteWriter, tree: Tree | undefined): void {
  const field = tree && chosenOf(anyValue, tree);
  if (!field) return void out.text("null");
  const value = tree[field.jsonName];
  const values = field.message?.byNumber[1];
  const list = values && listAt<Tree>(value as Tree, values);
  const isMap = values?.message === keyValue;
  const isTagged = isMap
    ? taggedKinds.has(list![0]?.key) &&
      list!.every(({ key }) => key === list![0]!.key)
    : field.type === "bytes" ||
      field.type === "double" && !Number.isFinite(Number(value));
  if (isTagged) out.text(`{${keyOf(field)}`);
  if (!values) writeValue(out, field, value);
  else if (isMap) writePairs(out, list);
  else writeList(out, values, list);
  if (isTagged) out.text("}");
}

function writeList(
  out: ByteWriter,
  field: Field,
  values: readonly unknown[] = [],
): void {
  out.text("[");
  for (const value of values) {
    writeValue(out, field, value);
    out.byte(comma);
  }
  close(out, "]");
}

/** If a key comes twice, its last value wins. */
function writePairs(out: ByteWriter, pairs: readonly Tree[] = []): void {
  const values = new Map<unknown, unknown>();
  for (const { key = "", value } of pairs) values.set(key, value);
  out.text("{");
  for (const [key, value] of values) {
    writeAny(out.text(`${JSON.stringify(key)}:`), value as Tree | undefined);
    out.byte(comma);
  }
  close(out, "}");
}

/** Replaces the last comma. Two bytes of a request can make an object, so this checks the size. */
function close(out: ByteWriter, bracket: string): void {
  if (out.length > otlpItemBytesMax) throw new TooManyItems();
  if (out.bytes[out.length - 1] === comma) out.length--;
  out.text(bracket);
}

function chosenOf({ fields }: Message, tree: Tree): Field | undefined {
  return fields.find(({ label, jsonName }) =>
    label === "oneof" && tree[jsonName] !== undefined
  );
}

function listAt<T>(tree: Tree, field: Field): readonly T[] {
  return tree[field.jsonName] as T[] | undefined ?? [];
}

function nanosOf(value: unknown): bigint {
  return BigInt(value as string | undefined ?? 0);
}
