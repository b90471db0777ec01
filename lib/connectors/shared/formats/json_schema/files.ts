/** Joins a JSON Schema and the files that it refers to. */
import { posix } from "node:path";
import type { ReadFile } from "../message_codec.ts";
import { Documents, type Source, unescaped } from "./documents.ts";
import { bundleOf } from "./linker.ts";
import { metaSchema } from "./meta_schemas.ts";

/**
 * One text also serves a registry, which takes no circle of references, and knows no folders.
 * A schema that needs no file keeps its text, and so its id in a registry.
 */
export function withFiles(
  text: string,
  read: ReadFile,
): string {
  const files = new Map<string, Source>();
  const sourceOf = (text: string, folder: string): Source => ({
    text,
    referred(name: string): Source | undefined {
      if (URL.canParse(name) || name.startsWith("/")) return metaSchema(name);
      const path = posix.join(folder, unescaped(name));
      const file = files.get(path) ?? sourceOf(read(path), posix.dirname(path));
      files.set(path, file);
      return file;
    },
  });
  const bundle = bundleOf(new Documents(sourceOf(text, ".")));
  return files.size === 0 ? text : bundle;
}
