// Pure
/** Passes each text of a gRPC answer through `shownText`, by the class that text_classes.ts gives its field. */
import { codecOf } from "../../../../proto/codec.ts";
import { type Field, Type } from "../../../../proto/declarations.ts";
import type { ProblemReport } from "../../../../proto/messages/router.ts";
import { schema } from "../../../../proto/schema.ts";
import type { Method } from "../../../../proto/service.ts";
import { permittedAt } from "./method_roles.ts";
import { ownerNeeds } from "./owner_methods.ts";
import { seesRecords } from "./roles.ts";
import { isShownWhole, shownText } from "./service_words.ts";
import { textClasses } from "./text_classes.ts";

type Message = Readonly<Record<string, unknown>>;

export type WordFilter = (answer: Uint8Array) => Uint8Array;

/** The key of a field in `textClasses`. */
export function classKeyOf({ parent, name }: Field): string {
  return `${parent.fullName.replace(/^conveyor\./, "")}.${name}`;
}

function hasText({ type, keyType }: Field): boolean {
  return type === "string" || type === "bytes" || keyType === "string";
}

/** The fields with texts or bytes, at any depth. */
export function textFieldsIn(root: Type): Field[] {
  const types = new Set([root]);
  for (const { fields } of types) {
    for (const { resolvedType } of fields) {
      if (resolvedType instanceof Type) types.add(resolvedType);
    }
  }
  return [...types].flatMap(({ fields }) => fields.filter(hasText));
}

const wholeTypes = new Map<Type, boolean>();

/** True if no text at any depth needs a filter. */
function isWhole(type: Type): boolean {
  const whole = wholeTypes.get(type) ??
    textFieldsIn(type)
      .every((field) => isShownWhole(textClasses.get(classKeyOf(field))));
  wholeTypes.set(type, whole);
  return whole;
}

/** The copy lacks the fields of later versions, which have no class here. */
export function messageWithoutWords(type: Type, whole: object): object {
  if (isWhole(type)) return whole;
  const message = whole as Message;
  return Object.fromEntries(
    type.fields.filter(({ name }) => name in message)
      .map((field) => [field.name, shownField(field, message)]),
  );
}

function shownField(field: Field, message: Message): unknown {
  const value = message[field.name];
  if (value === undefined) return undefined;
  const textClass = textClasses.get(classKeyOf(field));
  const { type, resolvedType, keyType } = field;
  const shown = (item: unknown): unknown => {
    if (type === "string") return shownText(textClass, item as string, message);
    if (type === "bytes" && !isShownWhole(textClass)) return new Uint8Array();
    return resolvedType instanceof Type
      ? messageWithoutWords(resolvedType, item as object)
      : item;
  };
  if (field.repeated) return (value as readonly unknown[]).map(shown);
  if (keyType === undefined) return shown(value);
  if (keyType === "string" && textClass === undefined) return {};
  return Object.fromEntries(
    Object.entries(value as Message).map(([key, item]) => [key, shown(item)]),
  );
}

export function problemsWithoutWords(report: ProblemReport): ProblemReport {
  const type = schema.lookupType("conveyor.router.ProblemReport");
  return messageWithoutWords(type, report) as ProblemReport;
}

export function responseAt(path: string): Type {
  const [, service = "", method] = path.split("/");
  const { methods } = schema.lookupService(service);
  return methods.find(({ name }) => name === method)!.response;
}

/** A handler may leave out the fields that are empty. */
export function wholeOf({ response }: Method, answer: unknown): object {
  return response.decode(response.encode(answer as never)) as object;
}

/** `answer` comes from a handler of `method`. */
export function answerWithoutWords(method: Method, answer: unknown): object {
  return messageWithoutWords(responseAt(method.path), wholeOf(method, answer));
}

/** True if the method is meant for callers without the right to see records. Optional tokens serve the others whole. */
export function isFilteredAt(path: string): boolean {
  const permitted = permittedAt(path);
  return permitted === "anyone" || !permitted.every(seesRecords) ||
    ownerNeeds.get(path) === "for errors";
}

/** Takes the words out of the answers of the method at `path`. Undefined if they have none. */
export function wordFilterAt(path: string): WordFilter | undefined {
  if (!isFilteredAt(path)) return undefined;
  const type = responseAt(path);
  if (isWhole(type)) return undefined;
  const codec = codecOf<object>(type);
  return (answer) =>
    codec.encode(messageWithoutWords(type, codec.decode(answer)));
}
