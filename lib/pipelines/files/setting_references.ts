/**
 * References in the numbers and times of a pipeline's own settings, such as `parallelism`. All routers
 * must agree on these, so the command that reads the file puts the value in.
 */
import { messageOf } from "../../base/errors.ts";
import { readVariable } from "../../base/platform.ts";
import {
  type Reference,
  replaceReferences,
} from "../../connectors/shared/secrets/secret_references.ts";
import { readBeside } from "./files.ts";

/** Throws for a reference that may not be read. */
export type RequireGrant = (reference: Reference) => void;

/** Throws with the reason if a value is missing. */
export function withLocalValues(text: string, require?: RequireGrant): string {
  return replaceReferences(text, (reference) => {
    const { kind, name, fallback } = reference;
    try {
      require?.(reference);
      if (kind === "file") return readBeside("", name).trim();
      const value = readVariable(name) || fallback;
      if (value !== undefined) return value;
      throw new Error("the variable is not set where the file is read");
    } catch (cause) {
      throw new Error(`cannot use ${reference.text}: ${messageOf(cause)}`, {
        cause,
      });
    }
  });
}
