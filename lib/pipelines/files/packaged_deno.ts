import { createRequire } from "node:module";

/** The path of the Deno that came as an optional dependency. */
export function packagedDeno(): string | undefined {
  try {
    // The package's own command passes no signals on. This function returns the binary behind it.
    return createRequire(import.meta.url)("deno/install_api.cjs").runInstall();
  } catch {
    return undefined;
  }
}
