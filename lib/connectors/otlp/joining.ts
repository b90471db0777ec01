/** Makes requests of split records. It is the reverse of `items.ts`, and refuses a field that OTLP cannot carry. */
import { Buffer } from "node:buffer";
import { ByteWriter, viewOf } from "../../core/records/byte_writer.ts";
import { notJson, rawJSON } from "../../core/records/field.ts";
import { readJson } from "../../core/records/json/json_reader.ts";
import { Misfit } from "../shared/formats/misfit.ts";
import { timeOf } from "../shared/formats/times.ts";
import {
  isMembers,
  listOf,
  type Members,
  membersOf,
} from "../shared/formats/typed_values.ts";
import type { NoteBroken } from "./broken_text.ts";
import type { Signal } from "./definition.ts";
import { instant, memberName, taggedKinds } from "./items.ts";
import {
  anyValue,
  type Field,
  keyValue,
  type Message,
  metric,
  requests,
} from "./messages.ts";
import { encode, type Tree } from "./transcoding.ts";

/** The messages from the resource down to the item. Each has its own fields, without the next message. */
export type Item = readonly Level[];

interface Level {
  readonly tag: number;
  readonly bytes: Uint8Array;
}

/** Consecutive items share their resource, scope and metric if these are equal. */
export function joined(items: readonly Item[]): Uint8Array {
  const out = new ByteWriter();
  const starts: number[] = [];
  let previous: Item = [];
  for (const item of items) {
    const shared = item.findIndex(({ tag, bytes }, at) =>
      at === item.length - 1 || tag !== previous[at]?.tag ||
      Buffer.compare(bytes, previous[at].bytes) !== 0
    );
    while (starts.length > shared) out.close(starts.pop()!);
    for (const { tag, bytes } of item.slice(shared)) {
      starts.push(out.open(tag));
      out.raw(bytes);
    }
    previous = item;
  }
  while (starts.length > 0) out.close(starts.pop()!);
  return out.written;
}

/** Throws a Misfit, or InvalidArgument if the payload is not JSON. A missing field is unset. */
export function itemOf(
  signal: Signal,
  payload: Uint8Array,
  note?: NoteBroken,
): Item {
  const source = { bytes: payload, view: viewOf(payload) };
  // Raw JSON keeps the point of `2.0`, which makes that number a double.
  const json = readJson(source, 0, payload.length, rawJSON);
  if (json === undefined) throw notJson(payload, 0, payload.length);
  const record = new Unread(json);
  const resources = requests[signal].byNumber[1]!;
  const scopes = resources.message!.byNumber[2]!;
  const contents = scopes.message!.byNumber[2]!;
  const origin = holderOf(record, resources), scope = holderOf(record, scopes);
  const { attributes = [] } = origin.resource as { attributes?: Tree[] };
  const service = attributes.find(({ key }) => key === "service.name");
  requireCopy(record, "service", service?.value, 'resource\'s "service.name"');
  const own = treeOf(contents.message!, record);
  const levels: [Field, Tree][] = [
    [resources, origin],
    [scopes, scope],
    [contents, own],
  ];
  if (signal === "metrics") {
    const kind = record.read("type", kindOf) ?? missingType();
    for (const field of [kind, kind.message!.byNumber[1]!]) {
      levels.push([field, treeOf(field.message!, record)]);
    }
  } else if (signal === "traces") {
    const { startTimeUnixNano: start, endTimeUnixNano: end } = own;
    const nanos = start && end && BigInt(`${end}`) - BigInt(`${start}`);
    const value = { intValue: `${nanos}` };
    requireCopy(record, "duration_ns", value, '"end_time" less "start_time"');
  } else if (
    record.read("has_time", (value) => value) === false &&
    own.timeUnixNano === own.observedTimeUnixNano
  ) own.timeUnixNano = undefined;
  record.requireNone();
  return levels.map(([{ number, message }, tree]) => ({
    tag: number << 3 | 2,
    bytes: encode(message!, tree, note),
  }));
}

/** The members of an object that no field has taken yet. */
class Unread {
  readonly #members: Map<string, unknown>;

  constructor(json: unknown) {
    this.#members = new Map(Object.entries(membersOf(json)));
  }

  /** Undefined if the member is missing or null. */
  read<T>(name: string, convert: (value: unknown) => T): T | undefined {
    const value = this.#members.get(name) ?? null;
    this.#members.delete(name);
    try {
      return value === null ? undefined : convert(value);
    } catch (error) {
      throw Misfit.at(name, error);
    }
  }

  requireNone(): void {
    const [name] = this.#members.keys();
    if (name === undefined) return;
    const rule = 'is not a field of OTLP: remove it, or put it in "attributes"';
    throw Misfit.at(name, new Misfit(rule));
  }
}

/** The message around a resource or a scope. It has the schema URL. */
function holderOf(record: Unread, { message }: Field): Tree {
  const { name, message: held } = message!.byNumber[1]!;
  return record.read(name, (json) => {
    const members = new Unread(json);
    const schemaUrl = members.read("schema_url", (url) => url || undefined);
    return { schemaUrl, [name]: wholeTreeOf(held!, members) };
  }) ?? { [name]: {} };
}

/** The request has no place for a copy, so a change of the copy alone would be lost. */
function requireCopy(
  record: Unread,
  name: string,
  original: unknown,
  words: string,
): void {
  record.read(name, (copy) => {
    if (JSON.stringify(anyOf(copy)) === JSON.stringify(original)) return;
    throw Misfit.of(`must equal the ${words}, or be removed`, copy);
  });
}

const kinds = metric.fields.filter(({ label }) => label === "oneof");
const kindRule = `must be one of ${kinds.map(({ name }) => name).join(", ")}`;

function kindOf(type: unknown): Field {
  const kind = kinds.find(({ name }) => name === type);
  if (kind) return kind;
  throw Misfit.of(kindRule, type);
}

function missingType(): never {
  throw Misfit.at("type", Misfit.of(kindRule, undefined));
}

function wholeTreeOf(message: Message, members: Unread): Tree {
  const tree = treeOf(message, members);
  members.requireNone();
  return tree;
}

/** Leaves out the items of a message, and the kinds of a metric. */
function treeOf(message: Message, members: Unread): Tree {
  const tree: Tree = {};
  for (const field of message.fields) {
    if (field.name === "as_int") {
      members.read("value", (value) => {
        tree[digitsOf(value) ? "asInt" : "asDouble"] = value;
      });
    } else if (field.label !== "oneof" && field.label !== "items") {
      tree[field.jsonName] = members.read(memberName(field), (value) => {
        if (field.message === keyValue) return pairsOf(membersOf(value));
        if (!field.isList) return valueOf(field, value);
        return listOf(value).map((each) => valueOf(field, each));
      });
    }
  }
  return tree;
}

/** `encode` checks the other types. */
function valueOf({ type, message, label }: Field, value: unknown): unknown {
  if (message === anyValue) return anyOf(value);
  if (message) return wholeTreeOf(message, new Unread(value));
  if (type === "time") return `${timeOf(value, instant)}`;
  const isDefault = value === (type === "string" ? "" : 0);
  return isDefault && label === undefined ? undefined : value;
}

function pairsOf(members: Members): Tree[] {
  return Object.entries(members)
    .map(([key, value]) => ({ key, value: anyOf(value) }));
}

function anyOf(value: unknown): Tree {
  if (value === null) return {};
  if (typeof value === "string") return { stringValue: value };
  if (typeof value === "boolean") return { boolValue: value };
  if (Array.isArray(value)) return { arrayValue: { values: value.map(anyOf) } };
  if (!isMembers(value)) {
    const intValue = digitsOf(value);
    return intValue ? { intValue } : { doubleValue: value };
  }
  const [tag = "", ...others] = Object.keys(value);
  const isTagged = others.length === 0 && taggedKinds.has(tag);
  if (isTagged && tag !== "kvlist_value") return value;
  const members = isTagged ? membersOf(value[tag]) : value;
  return { kvlistValue: { values: pairsOf(members) } };
}

/** Undefined unless the value is a number without a point or an exponent. */
function digitsOf(value: unknown): string | undefined {
  return /^-?\d+$/.exec(JSON.stringify(value))?.[0];
}
