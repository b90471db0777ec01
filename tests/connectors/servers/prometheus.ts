/** A Prometheus with the shipped rules. `.ci/programs` installs it. */
import { freePort } from "../../fixtures/process/free_ports.ts";
import { findProgram, ServerProgram } from "./server_program.ts";

const program = findProgram("prometheus");

/** The reason why the server cannot run, or undefined. */
export const prometheusMissing: string | undefined = program
  ? undefined
  : "Prometheus is not installed; run .ci/programs";

type Labels = Readonly<Record<string, string>>;

export class Prometheus extends ServerProgram {
  readonly #address: string;

  /** Resolves when all targets have answered. */
  static async start(targets: readonly string[]): Promise<Prometheus> {
    const server = new Prometheus(`127.0.0.1:${freePort()}`, targets);
    await server.launch(async () =>
      (await server.query("up == 1")).length === targets.length
    );
    return server;
  }

  private constructor(address: string, targets: readonly string[]) {
    super(
      [
        program!,
        `--web.listen-address=${address}`,
        "--storage.tsdb.path=data",
        "--config.file",
      ],
      JSON.stringify({
        global: { scrape_interval: "3s", evaluation_interval: "1s" },
        rule_files: [Deno.realPathSync("docs/deploy/alerts.yaml")],
        scrape_configs: [{
          job_name: "conveyor",
          static_configs: [{ targets }],
        }],
      }),
    );
    this.#address = address;
  }

  /** The labels of each series of the result. */
  async query(query: string): Promise<Labels[]> {
    const response = await fetch(
      `http://${this.#address}/api/v1/query?${new URLSearchParams({ query })}`,
    );
    const { data, error } = await response.json();
    if (error) throw new Error(`${query}: ${error}`);
    return data.result.map(({ metric }: { metric: Labels }) => metric);
  }
}
