/** Converts the short forms of a pipeline file to the fields of their messages, and back. */
import { messageOf } from "../../lib/base/errors.ts";
import type { Faults } from "../../lib/core/topology/faults.ts";
import type { Type } from "../../proto/declarations.ts";
import type {
  ConnectorConfig,
  FunctionConfig,
} from "../../proto/messages/router.ts";
import type { Form } from "./write_form.ts";

/** Reads a file that a pipeline file names. */
export type ReadBeside = (path: string) => string;

/** The fields for the value at `path`. Undefined if a fault was added. */
export function fieldsOf(
  type: Type,
  form: unknown,
  path: string,
  faults: Faults,
  read: ReadBeside,
): unknown {
  switch (type.name) {
    case "Edge":
      if (typeof form !== "string") return form;
      if (form.includes("->")) return { from_stage: form };
      return faults.add(
        path,
        'must be a mapping, or stages such as "a -> b"',
        form,
      );
    case "Stage": {
      if (!isMapping(form)) return form;
      const own = ownField(form);
      if (own) return faults.addDescription(`${path}.${own}`, notStored[own]);
      if (typeof form.source === "function") {
        const rule = "is a function. Call it, and give its iterable to runOnce";
        return faults.addDescription(`${path}.source`, rule);
      }
      if (isGeneratorFunction(form.sink)) {
        const rule =
          "is a generator function, whose body would never run. Give runOnce a callback that takes one record";
        return faults.addDescription(`${path}.sink`, rule);
      }
      const { parallelism, ...others } = form;
      const auto = parallelism === "auto"
        ? { ...others, auto_parallelism: true }
        : form;
      const stage = withList(withList(auto, "replaces_by"), "replacesBy");
      const { lookup, ...rest } = stage;
      if (typeof lookup === "string") {
        return { ...rest, lookup_service: lookup };
      }
      const long = withAddress(stage);
      const twin = long !== stage &&
        ["address", "stage_type", "stageType"].find((name) => name in stage);
      return twin
        ? faults.addDescription(
          `${path}.${twin}`,
          "must not be set beside a url in the short form",
        )
        : long;
    }
    case "ConnectorConfig":
      return connectorFields(form, path, faults);
    case "DedupeConfig":
      return isMapping(form) ? withList(form, "key") : form;
    case "FunctionConfig":
      return functionFields(form, path, faults, read);
    default:
      return form;
  }
}

/** The field in which a stage has data or code of the calling program. Only `runOnce` takes such a stage. */
export function ownField(stage: unknown): keyof typeof notStored | undefined {
  if (!isMapping(stage)) return undefined;
  const { source } = stage;
  const isIterable = typeof source === "object" && source !== null &&
    (Symbol.iterator in source || Symbol.asyncIterator in source);
  if (isIterable) return "source";
  if (typeof stage.function === "function") return "function";
  const { sink } = stage;
  const isCallback = typeof sink === "function" && !isGeneratorFunction(sink);
  return isCallback ? "sink" : undefined;
}

function isGeneratorFunction(value: unknown): boolean {
  return Object.prototype.toString.call(value).endsWith("GeneratorFunction]");
}

const kit = 'of "@conveyor/grpc/connector"';
const notStored = {
  source:
    `is a list or an iterable, which a router cannot store. Name one service, or use runOnce, or serveSource ${kit}`,
  function:
    `is a closure, which a router cannot store. Use runOnce, code as text, or serveTransform ${kit}`,
  sink:
    `is a callback, which a router cannot store. Use runOnce, or serveSink ${kit}`,
};

/** The fields of `ServiceAddress`. The mapping of `lookup` has them beside its own. */
const addressField = /^(url|token|tls|name|load_balance|loadBalance)$/;
const stageTypes = {
  source: "source",
  transform: "transform",
  sink: "sink",
  lookup_service: "lookup",
  lookupService: "lookup",
};

/** A mapping in place of the name of a service is its address. */
function withAddress(
  stage: Readonly<Record<string, unknown>>,
): Readonly<Record<string, unknown>> {
  const { lookup } = stage;
  if (isMapping(lookup) && Object.hasOwn(lookup, "url")) {
    const { address, own = [] } = Object.groupBy(
      Object.entries(lookup),
      ([name]) => addressField.test(name) ? "address" : "own",
    );
    return {
      stage_type: "lookup",
      ...stage,
      lookup: Object.fromEntries(own),
      address: Object.fromEntries(address!),
    };
  }
  for (const [name, type] of Object.entries(stageTypes)) {
    const { [name]: address, ...rest } = stage;
    if (isMapping(address)) return { stage_type: type, ...rest, address };
  }
  return stage;
}

/** The path of a field as a pipeline's form has it: an address stands under the role of its stage. */
export function writtenPath(path: string, pipeline: unknown): string {
  return path.replace(/(?<=^stages\[(\d+)\]\.)address/, (long, at) => {
    const stage = Object(pipeline).stages?.[at];
    if (!isMapping(stage) || stage.address) return long;
    return Object.keys(stageTypes).find((name) => isMapping(stage[name])) ??
      "lookup";
  });
}

/** A text in place of a list is its only item. */
function withList(
  form: Readonly<Record<string, unknown>>,
  name: string,
): Readonly<Record<string, unknown>> {
  const value = form[name];
  return typeof value === "string" ? { ...form, [name]: [value] } : form;
}

function connectorFields(form: unknown, path: string, faults: Faults): unknown {
  if (typeof form === "string") return { name: form };
  const [entry, ...others] = isMapping(form) ? Object.entries(form) : [];
  if (entry === undefined || others.length > 0) {
    const rule =
      "must be one name with its options, such as { kafka: { topic: orders } }";
    return faults.add(path, rule, entry ? Object.keys(form!).join(", ") : form);
  }
  return { name: entry[0], options: optionsText(entry[1] ?? {}) };
}

/** The options of a connector as its message has them. */
export function optionsText(form: unknown): string {
  const options = JSON.stringify(
    form,
    (_name, value) => typeof value === "bigint" ? Number(value) : value,
  );
  return options === "{}" ? "" : options;
}

function functionFields(
  form: unknown,
  path: string,
  faults: Faults,
  read: ReadBeside,
): unknown {
  if (typeof form === "string") {
    return /^\S+\.m?[jt]s$/.test(form)
      ? faults.add(path, `must be code, or { file: ${form} }`, form)
      : { code: form };
  }
  if (!isMapping(form) || !Object.hasOwn(form, "file")) return form;
  const { file, ...rest } = form;
  if (typeof file !== "string" || Object.hasOwn(rest, "code")) {
    return faults.add(
      `${path}.file`,
      'must be a path, in place of "code"',
      file,
    );
  }
  try {
    return { ...rest, code: read(file) };
  } catch (error) {
    return faults.addDescription(
      `${path}.file`,
      `must be readable: ${messageOf(error)}`,
    );
  }
}

/** The short form of a message. Undefined if the message is written field by field. */
export function shortFormOf(type: Type, message: object): Form | undefined {
  if (type.name === "ConnectorConfig") {
    const { name, options } = message as ConnectorConfig;
    return { [name]: JSON.parse(options || "{}") };
  }
  if (type.name !== "FunctionConfig") return undefined;
  const { code, ...settings } = message as FunctionConfig;
  const isSet = (value: unknown): boolean =>
    isMapping(value) || Array.isArray(value)
      ? Object.keys(value).length > 0
      : Boolean(value);
  return Object.values(settings).some(isSet) ? undefined : code;
}

export function isMapping(
  value: unknown,
): value is { [name: string]: unknown } {
  return typeof value === "object" && value !== null && !Array.isArray(value) &&
    !(value instanceof Uint8Array);
}
