/** The npm package comes without the libraries of connectors. Users install them when needed. */
import manifest from "../../../deno.json" with { type: "json" };
import { Code, messageOf } from "../../base/errors.ts";
import { builtins } from "../../connector/builtin/connectors.ts";
import { ObstacleError } from "../../records/flow/failure.ts";

/** Begins the reason of a connector whose import has failed. */
export const loadFailure = "cannot load it";

/** Throws the error of a driver's import. If a library is missing, it says how to install it. */
export function nameMissingLibrary(cause: unknown): never {
  const [, name = ""] =
    /Could not find package '([^']+)/.exec(messageOf(cause)) ?? [];
  const connector = builtins.find(({ libraries }) => libraries?.includes(name));
  if (connector === undefined) throw cause;
  const imports: Readonly<Record<string, string>> = manifest.imports;
  const packages = connector.libraries!.map((each) =>
    imports[each]!.replace("npm:", "")
  ).join(" ");
  throw new ObstacleError(
    Code.Unavailable,
    `its library is not installed; run "npm install ${packages}" where ${manifest.name} is installed, with -g if that is global`,
    { kind: "missing library" },
  );
}
