/** Holds one call of a limited token to its names: each request, each answer, and the error. */
import { codecOf } from "../../../../proto/codec.ts";
import type { Rpc } from "../../../../proto/declarations.ts";
import { schema } from "../../../../proto/schema.ts";
import { ConveyorError, quote } from "../../../base/errors.ts";
import {
  methodNames,
  type NamesRow,
  outOfReach,
  recordSources,
} from "./method_names.ts";
import type { NameKind, Reach } from "./reach.ts";
import { shownRelated } from "./shown_sentences.ts";
import { type Choice, choiceOfPaths, visitTexts } from "./text_fields.ts";

interface NameField {
  readonly path: string;
  readonly kind: NameKind;
  readonly isRequired: boolean;
}

/** A row of `methodNames`, ready for the bytes of its method. */
interface Rule extends NamesRow {
  readonly rpc: Rpc;
  readonly names: Choice<NameField>;
  /** The same without the ids of pushed records. */
  readonly namesBesideRecords: Choice<NameField>;
  readonly required: readonly NameField[];
}

const rules = new Map<string, Rule>();

/** Undefined if the method has no row. */
function ruleAt(path: string): Rule | undefined {
  const known = rules.get(path);
  if (known !== undefined) return known;
  const [, service = "", method = ""] = path.split("/");
  const row = methodNames[service]?.[method];
  if (row === undefined) return undefined;
  const { methods } = schema.lookupService(service);
  const rpc = methods.find(({ name }) => name === method)!;
  const fields = Object.entries(row.fields ?? {}).map(([path, kind]) => ({
    path,
    kind: kind.replace("?", "") as NameKind,
    isRequired: !kind.endsWith("?"),
  }));
  const choiceOf = (chosen: readonly NameField[]) =>
    choiceOfPaths(rpc.request, chosen.map((each) => [each.path, each]));
  const rule: Rule = {
    ...row,
    rpc,
    names: choiceOf(fields),
    namesBesideRecords: choiceOf(
      fields.filter((it) => it.path !== recordSources),
    ),
    required: fields.filter(({ isRequired }) => isRequired),
  };
  rules.set(path, rule);
  return rule;
}

/** Why no limited token may call the method at `path`. Undefined if one may. */
export function refusalOfMethod(path: string): string | undefined {
  const rule = ruleAt(path);
  return rule === undefined ? "the call is not open to it" : rule.refused;
}

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

export class CallLimit {
  readonly #rule: Rule;
  readonly #reach: Reach;
  #names: Choice<NameField>;
  #acceptedSource = "";
  /** The last plain name that was in reach. All records of a stream usually have the same source id. */
  #accepted: Uint8Array = new Uint8Array();
  /** The names of the first request, which says what a stream is about. Each has a test of its reach. */
  readonly #subjects = new Map<string, () => boolean>();
  #isFirst = true;

  /** `refusalOfMethod` must have found no reason against `path`. */
  constructor(path: string, reach: Reach) {
    this.#rule = ruleAt(path)!;
    this.#reach = reach;
    this.#names = this.#rule.names;
  }

  /** From now on, the handler asks `refusalOfSource` for the records of a batch. To read them twice would cost 6 %. */
  skipRecords(): void {
    this.#names = this.#rule.namesBesideRecords;
  }

  refusalOfSource(sourceId: string): string | undefined {
    if (sourceId === "" || sourceId === this.#acceptedSource) return undefined;
    if (!this.#reach.has(sourceId)) return outOfReach(sourceId);
    this.#acceptedSource = sourceId;
    return undefined;
  }

  /** Why the request is out of reach. Undefined if it is not. Throws WireError if it is malformed. */
  refusalOf(request: Uint8Array): string | undefined {
    const { refusal, rpc } = this.#rule;
    const ofNames = this.#refusalOfNames(request);
    this.#isFirst = false;
    return ofNames ??
      refusal?.(codecOf(rpc.request).decode(request) as never, this.#reach);
  }

  /** A rename can move a name out of reach. The router then checks the stream's later requests again. */
  refusalAfterRename(): string | undefined {
    this.#accepted = new Uint8Array();
    this.#acceptedSource = "";
    const lost = this.#subjects.entries()
      .find(([, isReached]) => !isReached());
    return lost && outOfReach(lost[0]);
  }

  /** The answer as the caller may see it. Undefined if a stream must leave it out. */
  shownAnswer(answer: Uint8Array): Uint8Array | undefined {
    if (this.#reach.patterns.matchesAll) return answer;
    const { shown, rpc } = this.#rule;
    if (shown === undefined) return answer;
    const codec = codecOf(rpc.response);
    const part = shown(codec.decode(answer) as never, this.#reach);
    return part && codec.encode(part);
  }

  shownError(error: unknown): unknown {
    if (!(error instanceof ConveyorError)) return error;
    const related = shownRelated(error.related, this.#reach);
    return new ConveyorError(error.code, error.message, { ...error, related });
  }

  #refusalOfNames(request: Uint8Array): string | undefined {
    if (this.#reach.patterns.matchesAll) return undefined;
    const { required } = this.#rule;
    const missing = required.length > 0 ? new Set(required) : undefined;
    let refusal: string | undefined;
    visitTexts(request, this.#names, (field, start, end) => {
      missing?.delete(field);
      refusal ??= this.#refusalOfText(field, request, start, end);
    });
    const [absent] = missing ?? [];
    return refusal ?? (absent && mustName(absent));
  }

  #refusalOfText(
    field: NameField,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): string | undefined {
    if (start === end) return field.isRequired ? mustName(field) : undefined;
    const isPlain = field.kind === "name";
    if (isPlain && isAt(this.#accepted, bytes, start, end)) return undefined;
    const name = decoder.decode(bytes.subarray(start, end));
    if (this.#reach.has(name, field.kind)) {
      if (this.#isFirst) {
        this.#subjects.set(name, this.#reach.follow(name, field.kind));
      }
      if (isPlain) this.#accepted = encoder.encode(name);
      return undefined;
    }
    return field.kind === "sharedSource" && this.#reach.has(name)
      ? `a pipeline with another name may read ${quote(name)} too`
      : outOfReach(name);
  }
}

function isAt(
  name: Uint8Array,
  bytes: Uint8Array,
  start: number,
  end: number,
): boolean {
  if (name.length !== end - start) return false;
  for (let at = 0; at < name.length; at++) {
    if (name[at] !== bytes[start + at]) return false;
  }
  return true;
}

function mustName({ path }: NameField): string {
  const field = path.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
  return `the call leaves "${field}" empty`;
}
