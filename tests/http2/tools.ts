/** Third-party programs for the suites, built with Go or installed on the machine. */

const packages = {
  h2spec: "github.com/summerwind/h2spec/cmd/h2spec@v2.2.1+incompatible",
  h2specd: "github.com/summerwind/h2spec/cmd/h2specd@v2.2.1+incompatible",
  client: "google.golang.org/grpc/interop/client@v1.86.0",
  server: "google.golang.org/grpc/interop/server@v1.86.0",
} as const;

/** A program that Go builds. */
export type GoTool = keyof typeof packages;

/** The output of a program, and whether it succeeded. */
export interface ToolRun {
  readonly success: boolean;
  readonly text: string;
}

/** True if the program is installed. */
export function isInstalled(name: string): boolean {
  return new Deno.Command("sh", {
    args: ["-c", `command -v ${name}`],
    stdout: "null",
  }).outputSync().success;
}

/** Builds the programs that `folder` lacks, or has in another version. */
export async function makeGoTools(folder: string): Promise<void> {
  for (const [name, source] of Object.entries(packages)) {
    const stamp = `${folder}/${name}.source`;
    if (await Deno.readTextFile(stamp).catch(() => "") === source) continue;
    const { success, text } = await runTool("go", ["install", source], {
      timeoutMs: 30 * 60_000,
      env: { GOBIN: folder },
    });
    if (!success) throw new Error(`Cannot make ${name}: ${text}`);
    await Deno.writeTextFile(stamp, source);
  }
}

/** Runs a program until it ends or times out. */
export async function runTool(
  path: string,
  args: readonly string[],
  { timeoutMs = 60_000, env = {} }: {
    readonly timeoutMs?: number;
    readonly env?: Readonly<Record<string, string>>;
  } = {},
): Promise<ToolRun> {
  const { success, stdout, stderr } = await new Deno.Command(path, {
    args: [...args],
    env,
    stdin: "null",
    signal: AbortSignal.timeout(timeoutMs),
  }).output();
  const decoder = new TextDecoder();
  return { success, text: decoder.decode(stdout) + decoder.decode(stderr) };
}
