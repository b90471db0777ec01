/**
 * Puts a schema in front of a function. A schema returns new objects, which do not know the digits of
 * their numbers. So only its differences are copied into the record's own `json`:
 *
 *   the payload             {"price":19.90,"count":"2"}
 *   the schema's output     { price: 19.9, count: 2, unit: "kg" }
 *   the record, returned    {"price":19.90,"count":2,"unit":"kg"}
 *
 * If there is no difference, the record keeps its exact bytes.
 */
import {
  Code,
  ConveyorError,
  invalidArgument,
  messageOf,
  quote,
} from "../base/errors.ts";
import { JsonDigits } from "../core/records/json/json_digits.ts";
import {
  defineField,
  isPlainObject,
  type PayloadViews,
  ViewedRecord,
} from "../core/records/payload_views.ts";
import { changeEntry, isNoticePayload } from "../core/records/table_change.ts";
import type { Record } from "../../proto/messages/common.ts";
import { schemaIssuesMax } from "./limits.ts";
import type { SchemaIssue, StandardSchema } from "./standard_schema.ts";

type Viewed = Record & PayloadViews;

/** A record does not fit the schema of its service. */
export class SchemaMismatch extends ConveyorError {
  constructor(reason: string) {
    super(
      Code.InvalidArgument,
      `The record does not fit the schema: ${reason}`,
    );
  }
}

/** What differs between the kinds of services. */
interface SchemaUse {
  /** The result for the notice of a mirror. It has no row, so neither the schema nor the function gets it. */
  readonly passNotice: (record: Viewed) => unknown;
  /** Called with each field that the schema removes. */
  readonly onRemoved?: (field: string) => void;
}

export class RecordSchema {
  readonly #schema: StandardSchema;
  readonly #use: SchemaUse;

  /** Throws InvalidArgument if `schema` is no Standard Schema. */
  constructor(schema: StandardSchema, use: SchemaUse) {
    if (typeof schema?.["~standard"]?.validate !== "function") {
      const rule = "must be a Standard Schema, such as z.object({}) of Zod";
      throw invalidArgument("schema", rule, schema);
    }
    this.#schema = schema;
    this.#use = use;
  }

  /** Wraps a function of one record. The new function throws a SchemaMismatch for a bad record. */
  guard<Rest extends unknown[]>(
    handle: (record: Viewed, ...rest: Rest) => unknown,
  ): (record: Viewed, ...rest: Rest) => Promise<unknown> {
    return async (record, ...rest) => {
      if (isNotice(record)) return this.#use.passNotice(record);
      await this.#apply(record);
      return await handle(record, ...rest);
    };
  }

  /** Wraps a function that returns one result for each record. The result of a bad record is its error. */
  guardBatch<Context>(
    handle: BatchFunction<Context>,
  ): BatchFunction<Context> {
    const fits = Symbol("fits");
    const check = this.guard(() => fits);
    return async (records, context) => {
      const checks = await Promise.all(
        records.map((record) => check(record).catch(asError)),
      );
      const valid = records.filter((_, i) => checks[i] === fits);
      const results = valid.length > 0 ? await handle(valid, context) : [];
      let next = 0;
      return checks.map((each) => each === fits ? results[next++] : each);
    };
  }

  async #apply(record: Viewed): Promise<void> {
    const { value, issues } = await this.#schema["~standard"].validate(
      separateJson(record),
    );
    if (issues) throw new SchemaMismatch(describeIssues(issues));
    const { json } = record;
    const made = JsonDigits.unwatched(() => this.#adopt(json, value, "json"));
    if (made !== json) record.json = made;
  }

  /** Returns a value that equals `output`. If possible, that is `own`, changed in place. */
  #adopt(own: unknown, output: unknown, field: string): unknown {
    if (Array.isArray(own) && Array.isArray(output)) {
      own.length = output.length;
    } else if (!isPlainObject(own) || !isPlainObject(output)) {
      if (!isRounded(own, output)) return output;
      throw new SchemaMismatch(
        `${quote(field)}: a number cannot hold all digits of ${quote(own)}. ` +
          "Let the schema make a bigint or a string",
      );
    }
    for (const name of Object.keys(own)) {
      if (Object.hasOwn(output, name)) continue;
      Reflect.deleteProperty(own, name);
      this.#use.onRemoved?.(`${field}.${name}`);
    }
    for (const [name, value] of Object.entries(output)) {
      const old = Object.hasOwn(own, name) ? Reflect.get(own, name) : undefined;
      if (Object.is(old, value)) continue;
      defineField(own, name, this.#adopt(old, value, `${field}.${name}`));
    }
    return own;
  }
}

/** Resolves with one result for each record, in order. */
export type BatchFunction<Context> = (
  records: readonly Viewed[],
  context: Context,
) => Promise<readonly unknown[]>;

/** The output of a schema can hold parts of its input. So that input must not be the value that `#adopt` changes. */
function separateJson(record: Record): unknown {
  try {
    return new ViewedRecord(record).json;
  } catch (error) {
    throw new SchemaMismatch(messageOf(error));
  }
}

/** True if `output` is the large integer `given`, without its last digits. */
function isRounded(given: unknown, output: unknown): boolean {
  const isInteger = typeof given === "bigint" ||
    typeof given === "string" && /^-?\d+$/.test(given);
  return isInteger && output === Number(given) &&
    !Number.isSafeInteger(output) && `${output}` !== `${given}`;
}

function describeIssues(issues: readonly SchemaIssue[]): string {
  // ArkType's lists are subclasses of Array with constructors of their own.
  const texts = [...issues].slice(0, schemaIssuesMax).map(describeIssue);
  const more = issues.length - texts.length;
  return texts.join("; ") + (more > 0 ? `; and ${more} more` : "");
}

function describeIssue({ message, path = [] }: SchemaIssue): string {
  const names = Array.from(
    path,
    (step) => String(typeof step === "object" ? step.key : step),
  );
  return `${quote(["json", ...names].join("."))}: ${message}`;
}

function isNotice({ metadata, payload }: Record): boolean {
  return changeEntry.notice in metadata && isNoticePayload(payload);
}

function asError(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(messageOf(thrown));
}
