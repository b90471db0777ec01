/** Checks the values of a file with cases. An unknown name is a fault, because a misspelt expectation would pass. */
import { quote } from "../../../base/errors.ts";
import { fieldNamed, plainFieldNames } from "../../../core/records/field.ts";
import type { Faults } from "../../../core/topology/faults.ts";
import type {
  CompiledPipeline,
  FetchStandIn,
  SourceStage,
} from "../../../core/topology/types.ts";
import type { MessageInit } from "../../../../proto/codec.ts";
import type { Record } from "../../../../proto/messages/common.ts";
import { readTimestamp } from "../../../../proto/time_text.ts";
import { momentRule, pathTo } from "../../../pipelines/files/read_form.ts";
import { isMapping, type Mapping, scalarText, shown } from "./values.ts";

export interface CaseForm {
  readonly name: string;
  readonly source: SourceStage;
  /** The records, or the path of a file with them. */
  readonly input: readonly MessageInit<Record>[] | string;
  /** By stage. */
  readonly lookups: ReadonlyMap<string, readonly LookupStandIn[]>;
  readonly transforms: ReadonlyMap<string, readonly TransformStandIn[]>;
  readonly fetch: readonly FetchStandIn[];
  readonly sinks: ReadonlyMap<string, readonly Mapping[]>;
  readonly deadLetters: readonly Mapping[];
}

export interface LookupStandIn {
  readonly when: Mapping;
  readonly found: Texts;
}

export interface TransformStandIn {
  readonly when: Mapping;
  /** Each has only the parts that the case states. */
  readonly outputs: readonly MessageInit<Record>[];
  /** Set if the transform refuses the record. */
  readonly error: string | undefined;
}

type Texts = { readonly [name: string]: string };
type Named = { readonly id: string };
type Read<T> = (value: unknown, path: string) => T;

const encoder = new TextEncoder();
const onePayloadRule = 'must have either "json" or "text"';

/** After a fault, each method returns a value that is only good for further checks. */
export class CaseReader {
  readonly #faults: Faults;
  readonly #beside: (path: string) => string;

  /** `beside` resolves a path that the file names. */
  constructor(faults: Faults, beside: (path: string) => string) {
    this.#faults = faults;
    this.#beside = beside;
  }

  top(form: unknown) {
    const { file, pipeline, cases } = this.#mapping(
      form,
      "",
      "file pipeline cases",
    );
    if (!Array.isArray(cases) || cases.length === 0) {
      this.#fault("cases", "must be a list of at least one case", cases);
    }
    return {
      file: file ? this.#beside(this.#text(file, "file")) : undefined,
      pipeline,
      cases: cases as readonly unknown[],
    };
  }

  case(value: unknown, path: string, pipeline: CompiledPipeline): CaseForm {
    const form = this.#mapping(
      value,
      path,
      "name source input lookups transforms fetch sinks dead_letters",
    );
    const { stages, sources, sinks } = pipeline;
    if (!form.input) {
      const rule = "must be a list of records, or the path of a file";
      this.#fault(`${path}.input`, rule, form.input);
    }
    return {
      name: this.#text(form.name, `${path}.name`),
      source: this.choice(form.source, `${path}.source`, sources)!,
      input: typeof form.input === "string"
        ? this.#beside(form.input)
        : this.#list(form.input, `${path}.input`, this.#record),
      lookups: this.#byStage(
        form.lookups,
        `${path}.lookups`,
        stages.filter(({ kind }) => kind === "lookup"),
        this.#lookup,
      ),
      transforms: this.#byStage(
        form.transforms,
        `${path}.transforms`,
        stages.filter(({ kind, selector }) =>
          kind === "transform" && selector.hosted?.kind !== "dedupe"
        ),
        this.#transform,
      ),
      fetch: this.#list(form.fetch, `${path}.fetch`, this.#fetch),
      sinks: this.#byStage(form.sinks, `${path}.sinks`, sinks, this.#fields),
      deadLetters: this.#list(
        form.dead_letters,
        `${path}.dead_letters`,
        (each, at) => this.#fields(each, at, ["stage", "reason"]),
      ),
    };
  }

  /** The item with this id. Without an id, the only item. */
  choice<T extends Named>(
    id: unknown,
    path: string,
    items: readonly T[],
  ): T | undefined {
    const found = items.filter((each) => !id || each.id === scalarText(id));
    if (found.length === 1) return found[0];
    const ids = items.map((each) => quote(each.id)).join(", ");
    const rule = ids ? `must be one of ${ids}` : "has no match in the pipeline";
    this.#fault(path, rule, id);
  }

  #record: Read<MessageInit<Record>> = (value, path) => {
    const parts = this.#parts(value, path);
    if (!parts.payload) this.#fault(path, onePayloadRule, value);
    return parts;
  };

  /** The parts of a record that the mapping states. */
  #parts: Read<MessageInit<Record>> = (value, path) => {
    const names = "json text key type metadata event_time";
    const form = this.#mapping(value, path, names);
    const text = (name: string) =>
      this.#text(form[name] ?? "", `${path}.${name}`);
    if ("json" in form && "text" in form) {
      this.#fault(path, onePayloadRule, value);
    }
    const eventTime = readTimestamp(text("event_time"));
    if (form.event_time && !eventTime) {
      this.#fault(`${path}.event_time`, momentRule, form.event_time);
    }
    return {
      ...("json" in form || "text" in form) &&
        { payload: encoder.encode(JSON.stringify(form.json) ?? text("text")) },
      ..."key" in form && { key: encoder.encode(text("key")) },
      ..."type" in form && { recordType: text("type") },
      ..."metadata" in form &&
        { metadata: this.#texts(form.metadata, `${path}.metadata`) },
      ...eventTime && { eventTime },
    };
  };

  #transform: Read<TransformStandIn> = (value, path) => {
    const form = this.#mapping(value, path, "when outputs error");
    const { when, outputs, error } = form;
    if ((outputs == null) === (error == null)) {
      this.#fault(path, 'must have either "outputs" or "error"', value);
    }
    return {
      when: this.#fields(when ?? {}, `${path}.when`),
      outputs: this.#list(outputs, `${path}.outputs`, this.#parts),
      error: error == null ? undefined : this.#text(error, `${path}.error`),
    };
  };

  /** Values by the names of fields. Outside the payload's JSON, each value is compared as text. */
  #fields = (value: unknown, path: string, more: string[] = []): Mapping => {
    const entries = Object.entries(this.#mapping(value, path));
    return Object.fromEntries(entries.map(([name, each]) => {
      const at = pathTo(path, name);
      if (!fieldNamed(name) && !more.includes(name)) {
        const names = [...more, ...plainFieldNames].join(", ");
        const rule = `must be json.PATH, metadata.NAME or one of ${names}`;
        this.#faults.add(at, rule, name);
      } else if (name === "metadata") return [name, this.#texts(each, at)];
      else if (each !== null && !name.startsWith("json")) {
        return [name, this.#text(each, at)];
      }
      return [name, each];
    }));
  };

  #lookup: Read<LookupStandIn> = (value, path) => {
    const { when, found } = this.#mapping(value, path, "when found");
    if (!found) this.#fault(`${path}.found`, "must be a mapping", found);
    // As in a database, a NULL adds no entry.
    const entries = Object.entries(this.#mapping(found ?? {}, `${path}.found`))
      .filter(([, each]) => each !== null);
    return {
      when: this.#fields(when ?? {}, `${path}.when`),
      found: this.#texts(Object.fromEntries(entries), `${path}.found`),
    };
  };

  #fetch: Read<FetchStandIn> = (value, path) => {
    const names = "url method status headers json text";
    const form = this.#mapping(value, path, names);
    const text = (name: string, fallback = "") =>
      this.#text(form[name] ?? fallback, `${path}.${name}`);
    const url = URL.parse(text("url"))?.href ?? "";
    if (!url) this.#fault(`${path}.url`, "must be a URL", form.url);
    const status = text("status", "200");
    if (!/^[2-5]\d\d$/.test(status)) {
      this.#fault(`${path}.status`, "must be from 200 to 599", form.status);
    }
    if ("json" in form && "text" in form) {
      this.#fault(path, 'must have only one of "json" and "text"', value);
    }
    const headers = this.#texts(form.headers, `${path}.headers`);
    const hasType = Object.keys(headers).some((name) =>
      name.toLowerCase() === "content-type"
    );
    return {
      url,
      method: text("method").toUpperCase() || undefined,
      status: Number(status),
      headers: "json" in form && !hasType
        ? { ...headers, "content-type": "application/json" }
        : headers,
      body: JSON.stringify(form.json) ?? (text("text") || undefined),
    };
  };

  #byStage<T>(
    value: unknown,
    path: string,
    stages: readonly Named[],
    read: Read<T>,
  ): ReadonlyMap<string, readonly T[]> {
    const entries = Object.entries(this.#mapping(value ?? {}, path));
    return new Map(entries.map(([id, list]) => {
      this.choice(id, pathTo(path, id), stages);
      return [id, this.#list(list, pathTo(path, id), read)];
    }));
  }

  #list<T>(value: unknown, path: string, read: Read<T>): readonly T[] {
    if (Array.isArray(value)) {
      return value.map((each, at) => read(each, `${path}[${at}]`));
    }
    if (value != null) this.#fault(path, "must be a list", value);
    return [];
  }

  /** `names` has the allowed names, with spaces between them. */
  #mapping(value: unknown, path: string, names?: string): Mapping {
    if (!isMapping(value)) {
      this.#fault(path, "must be a mapping", value);
      return {};
    }
    const known = names?.split(" ");
    for (const name of Object.keys(value)) {
      if (!known || known.includes(name)) continue;
      const rule = `is not one of the fields ${known.join(", ")}`;
      this.#faults.addDescription(pathTo(path, name), rule);
    }
    return value;
  }

  #texts(value: unknown, path: string): Texts {
    return Object.fromEntries(
      Object.entries(this.#mapping(value ?? {}, path)).map(([name, each]) => [
        name,
        this.#text(each, pathTo(path, name)),
      ]),
    );
  }

  #text(value: unknown, path: string): string {
    const text = scalarText(value);
    if (text === undefined) this.#fault(path, "must be a text", value);
    return text ?? "";
  }

  #fault(path: string, rule: string, found: unknown): void {
    const text = found === undefined ? "nothing" : shown(found);
    this.#faults.addDescription(path, `${rule}, found ${text}`);
  }
}
