/** The messages of OTLP 1.x for traces, metrics and logs, as data. Fields for profiles are left out. */
import type { Signal } from "./definition.ts";

/** `time` is a fixed64 with nanoseconds since 1970. The two ids are bytes, which JSON has as hex. */
const wireTypes = {
  bool: 0,
  enum: 0,
  int64: 0,
  sint32: 0,
  uint32: 0,
  uint64: 0,
  double: 1,
  fixed64: 1,
  sfixed64: 1,
  time: 1,
  bytes: 2,
  message: 2,
  spanId: 2,
  string: 2,
  traceId: 2,
  fixed32: 5,
} as const;

export type FieldType = keyof typeof wireTypes;

/** `items` is `repeated` for the spans, log records and data points. A message has at most one oneof. */
type Label = "repeated" | "items" | "oneof" | "optional";

export interface Field {
  readonly name: string;
  readonly jsonName: string;
  readonly number: number;
  readonly type: FieldType;
  readonly wireType: number;
  readonly label: Label | undefined;
  readonly isList: boolean;
  readonly message: Message | undefined;
  /** The names of an enum's values, from 0 on. */
  readonly names: readonly string[] | undefined;
}

export interface Message {
  readonly fields: readonly Field[];
  readonly byNumber: readonly (Field | undefined)[];
}

/** The type is a scalar, the names of an enum, or a message. A function allows recursion. */
type Layout = Readonly<
  Record<string, [number, FieldType | string[] | Message | Later, Label?]>
>;
type Later = () => Message;

function messageOf(layout: Layout): Message {
  const fields = Object.entries(layout).map(([name, [number, of, label]]) => {
    const names = Array.isArray(of) ? of : undefined;
    const type = typeof of === "string" ? of : names ? "enum" : "message";
    return {
      name,
      jsonName: name.replace(/_(.)/g, (_, letter) => letter.toUpperCase()),
      number,
      type,
      wireType: wireTypes[type],
      label,
      isList: label === "repeated" || label === "items",
      get message(): Message | undefined {
        if (type !== "message") return undefined;
        return typeof of === "function" ? of() : of as Message;
      },
      names,
    } satisfies Field;
  });
  const byNumber: Field[] = [];
  for (const field of fields) byNumber[field.number] = field;
  return { fields, byNumber };
}

export const keyValue: Message = messageOf({
  key: [1, "string"],
  value: [2, () => anyValue],
});

export const anyValue: Message = messageOf({
  string_value: [1, "string", "oneof"],
  bool_value: [2, "bool", "oneof"],
  int_value: [3, "int64", "oneof"],
  double_value: [4, "double", "oneof"],
  array_value: [
    5,
    messageOf({ values: [1, () => anyValue, "repeated"] }),
    "oneof",
  ],
  kvlist_value: [6, messageOf({ values: [1, keyValue, "repeated"] }), "oneof"],
  bytes_value: [7, "bytes", "oneof"],
});

/** The attributes in the field with this number, and their count of dropped ones in the next. */
function attributesAt(number: number): Layout {
  return {
    attributes: [number, keyValue, "repeated"],
    dropped_attributes_count: [number + 1, "uint32"],
  };
}

const entityRef = messageOf({
  schema_url: [1, "string"],
  type: [2, "string"],
  id_keys: [3, "string", "repeated"],
  description_keys: [4, "string", "repeated"],
});

export const resource: Message = messageOf({
  ...attributesAt(1),
  entity_refs: [3, entityRef, "repeated"],
});

export const scope: Message = messageOf({
  name: [1, "string"],
  version: [2, "string"],
  ...attributesAt(3),
});

const severities = ["trace", "debug", "info", "warn", "error", "fatal"]
  .flatMap((name) => [name, `${name}2`, `${name}3`, `${name}4`]);

export const logRecord: Message = messageOf({
  time_unix_nano: [1, "time"],
  observed_time_unix_nano: [11, "time"],
  severity_number: [2, ["unspecified", ...severities]],
  severity_text: [3, "string"],
  event_name: [12, "string"],
  body: [5, anyValue],
  ...attributesAt(6),
  trace_id: [9, "traceId"],
  span_id: [10, "spanId"],
  flags: [8, "fixed32"],
});

const spanContext: Layout = {
  trace_id: [1, "traceId"],
  span_id: [2, "spanId"],
  trace_state: [3, "string"],
};

const event = messageOf({
  time_unix_nano: [1, "time"],
  name: [2, "string"],
  ...attributesAt(3),
});

const link = messageOf({
  ...spanContext,
  ...attributesAt(4),
  flags: [6, "fixed32"],
});

export const span: Message = messageOf({
  ...spanContext,
  parent_span_id: [4, "spanId"],
  name: [5, "string"],
  kind: [6, [
    "unspecified",
    "internal",
    "server",
    "client",
    "producer",
    "consumer",
  ]],
  start_time_unix_nano: [7, "time"],
  end_time_unix_nano: [8, "time"],
  ...attributesAt(9),
  events: [11, event, "repeated"],
  dropped_events_count: [12, "uint32"],
  links: [13, link, "repeated"],
  dropped_links_count: [14, "uint32"],
  status: [
    15,
    messageOf({ code: [3, ["unset", "ok", "error"]], message: [2, "string"] }),
  ],
  flags: [16, "fixed32"],
});

const exemplar = messageOf({
  time_unix_nano: [2, "time"],
  as_double: [3, "double", "oneof"],
  as_int: [6, "sfixed64", "oneof"],
  filtered_attributes: [7, keyValue, "repeated"],
  trace_id: [5, "traceId"],
  span_id: [4, "spanId"],
});

function pointsOf(layout: Layout): Layout {
  const point = messageOf({
    start_time_unix_nano: [2, "time"],
    time_unix_nano: [3, "time"],
    ...layout,
  });
  return { data_points: [1, point, "items"] };
}

const numberPoints = pointsOf({
  as_double: [4, "double", "oneof"],
  as_int: [6, "sfixed64", "oneof"],
  attributes: [7, keyValue, "repeated"],
  exemplars: [5, exemplar, "repeated"],
  flags: [8, "uint32"],
});

const histogramPoints = pointsOf({
  count: [4, "fixed64"],
  sum: [5, "double", "optional"],
  min: [11, "double", "optional"],
  max: [12, "double", "optional"],
  bucket_counts: [6, "fixed64", "repeated"],
  explicit_bounds: [7, "double", "repeated"],
  attributes: [9, keyValue, "repeated"],
  exemplars: [8, exemplar, "repeated"],
  flags: [10, "uint32"],
});

const buckets = messageOf({
  offset: [1, "sint32"],
  bucket_counts: [2, "uint64", "repeated"],
});

const exponentialPoints = pointsOf({
  count: [4, "fixed64"],
  sum: [5, "double", "optional"],
  min: [12, "double", "optional"],
  max: [13, "double", "optional"],
  scale: [6, "sint32"],
  zero_count: [7, "fixed64"],
  zero_threshold: [14, "double"],
  positive: [8, buckets],
  negative: [9, buckets],
  attributes: [1, keyValue, "repeated"],
  exemplars: [11, exemplar, "repeated"],
  flags: [10, "uint32"],
});

const quantile = messageOf({ quantile: [1, "double"], value: [2, "double"] });

const summaryPoints = pointsOf({
  count: [4, "fixed64"],
  sum: [5, "double"],
  quantile_values: [6, quantile, "repeated"],
  attributes: [7, keyValue, "repeated"],
  flags: [8, "uint32"],
});

const temporality: Layout = {
  aggregation_temporality: [2, ["unspecified", "delta", "cumulative"]],
};

export const metric: Message = messageOf({
  name: [1, "string"],
  description: [2, "string"],
  unit: [3, "string"],
  metadata: [12, keyValue, "repeated"],
  gauge: [5, messageOf(numberPoints), "oneof"],
  sum: [
    7,
    messageOf({ ...numberPoints, ...temporality, is_monotonic: [3, "bool"] }),
    "oneof",
  ],
  histogram: [9, messageOf({ ...histogramPoints, ...temporality }), "oneof"],
  exponential_histogram: [
    10,
    messageOf({ ...exponentialPoints, ...temporality }),
    "oneof",
  ],
  summary: [11, messageOf(summaryPoints), "oneof"],
});

function requestOf(plural: string, items: Layout): Message {
  const scoped = messageOf({
    scope: [1, scope],
    ...items,
    schema_url: [3, "string"],
  });
  const resourced = messageOf({
    resource: [1, resource],
    [`scope_${plural}`]: [2, scoped, "repeated"],
    schema_url: [3, "string"],
  });
  return messageOf({ [`resource_${plural}`]: [1, resourced, "repeated"] });
}

export const requests: Readonly<Record<Signal, Message>> = {
  traces: requestOf("spans", { spans: [2, span, "items"] }),
  metrics: requestOf("metrics", { metrics: [2, metric, "repeated"] }),
  logs: requestOf("logs", { log_records: [2, logRecord, "items"] }),
};

function answerOf(rejected: string): Message {
  const partialSuccess = messageOf({
    [rejected]: [1, "int64"],
    error_message: [2, "string"],
  });
  return messageOf({ partial_success: [1, partialSuccess] });
}

export const answers: Readonly<Record<Signal, Message>> = {
  traces: answerOf("rejected_spans"),
  metrics: answerOf("rejected_data_points"),
  logs: answerOf("rejected_log_records"),
};

/** The body of an HTTP error: `google.rpc.Status`. OTLP uses only its message. */
export const status: Message = messageOf({ message: [2, "string"] });
