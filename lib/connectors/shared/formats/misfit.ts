/** The fault of a value that does not fit its schema, in bytes or in JSON. */
import { quote } from "../../../base/errors.ts";

/** The message follows the name of the value: "must be an integer, found 1.5". */
export class Misfit extends Error {
  /** The names and indexes that lead to the value. */
  readonly path: (string | number)[] = [];

  /** Adds the place of a value to its fault, and returns any error for `throw`. */
  static at(name: string | number, error: unknown): unknown {
    if (error instanceof Misfit) error.path.unshift(name);
    return error;
  }

  static of(rule: string, found: unknown): Misfit {
    const text = JSON.stringify(found) ?? "nothing";
    const start = text.slice(0, 80).toWellFormed();
    return new Misfit(`${rule}, found ${start}${text === start ? "" : "…"}`);
  }

  get sentence(): string {
    const { path, message } = this;
    return path.length === 0
      ? `it ${message}`
      : `the field ${quote(path.join("."))} ${message}`;
  }
}

/** A message that its JSON Schema refuses. Only its sender can mend it. */
export class InvalidJson extends Misfit {}

/** A schema that no value can be read or written with. */
export class InvalidSchema extends Error {}
