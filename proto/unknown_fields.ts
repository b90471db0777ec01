/**
 * Refuses fields that a message type does not have. Codecs ignore them, so a mistyped setting, or
 * one in the style of protobuf's JSON (stage_type), would be lost silently.
 */
import { invalidArgument } from "../lib/base/errors.ts";
import { Type } from "./declarations.ts";
import { messageDepthMax } from "./wire.ts";
import { nearest } from "../lib/base/nearest.ts";

/**
 * Throws InvalidArgument with the path of the first unknown field in `message`. `place` is the path
 * of the message.
 */
export function refuseUnknownFields(
  type: Type,
  message: unknown,
  place: string,
  depth = 0,
): void {
  // The codec refuses values that are no messages.
  if (typeof message !== "object" || message === null) return;
  if (depth > messageDepthMax) return;
  for (const [name, value] of Object.entries(message)) {
    const path = `${place}.${name}`;
    const field = type.field(name);
    if (!field) throw unknownField(type, name, path);
    const { resolvedType } = field;
    if (!(resolvedType instanceof Type)) continue;
    const many = field.repeated || field.keyType;
    const held = many ? Object.entries(value ?? {}) : [["", value] as const];
    for (const [key, each] of held) {
      const at = many ? `${path}[${key}]` : path;
      refuseUnknownFields(resolvedType, each, at, depth + 1);
    }
  }
}

function unknownField(type: Type, name: string, path: string): Error {
  const near = nearest(name, type.fields.map(({ name }) => name));
  const hint = near === undefined ? "" : `, such as "${near}"`;
  return invalidArgument(path, `must be a field of ${type.name}${hint}`, name);
}
