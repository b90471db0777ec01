/** The npm package comes without the libraries of connectors. Users install them when needed. */
import manifest from "../../../deno.json" with { type: "json" };
import { messageOf } from "../../base/errors.ts";

/** Throws the error of a driver's import. If a library is missing, it says how to install it. */
export function nameMissingLibrary(cause: unknown): never {
  // A library can be several packages with one scope.
  const [, name] = /Could not find package '([^'/]+)/.exec(messageOf(cause)) ??
    [];
  const packages = Object.entries(manifest.imports)
    .filter(([key]) => key.split("/")[0] === name)
    .map(([, specifier]) => specifier.replace("npm:", "")).join(" ");
  if (packages === "") throw cause;
  throw new Error(
    `its library is not installed; run "npm install ${packages}" where ${manifest.name} is installed, with -g if that is global`,
    { cause },
  );
}
