/**
 * Runs a tool on files in a temporary folder. `prepare` writes them and returns the command line.
 * The tool's exit code becomes that of this process.
 */
export async function runStaged(
  prepare: (stage: string) => readonly string[] | Promise<readonly string[]>,
  stdout: "inherit" | "null" = "inherit",
): Promise<void> {
  const stage = await Deno.makeTempDir({ prefix: "conveyor-" });
  try {
    const [tool, ...args] = await prepare(stage);
    Deno.exitCode =
      (await new Deno.Command(tool!, { args, stdout }).spawn().status).code;
  } finally {
    await Deno.remove(stage, { recursive: true });
  }
}
