/** Imports a module that Deno does not look at before it is needed. */

/**
 * `path` is relative to the module `from`, and has no extension, because the npm package has another
 * one. In a checkout, the process must be permitted to read the file.
 */
export function lateImport<Module>(
  path: string,
  from: string,
): Promise<Module> {
  const extension = from.endsWith(".js") ? ".js" : ".ts";
  return import(new URL(path + extension, from).href);
}
