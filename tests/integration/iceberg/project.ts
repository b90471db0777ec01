/** The files of `conveyor init iceberg` in a folder, with their sink on a free port. */
import { assertEquals } from "@std/assert";
import { blocksOf } from "../../fixtures/manual/page_blocks.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { runInProcess } from "../../fixtures/process/in_process.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { type Job, Shell } from "../../fixtures/process/shell.ts";
import { until } from "../../fixtures/time/until.ts";
import { icebergBin } from "../../fixtures/servers/iceberg.ts";
import type { SeaweedServer } from "../../fixtures/servers/seaweedfs.ts";
import { isListening } from "../../fixtures/servers/server_program.ts";

export const icebergPage = "docs/tasks/iceberg.md";

export class IcebergProject implements AsyncDisposable {
  readonly folder: OnceFolder = new OnceFolder();
  readonly #port = freePort();
  readonly sinkAddress: string = `127.0.0.1:${this.#port}`;
  readonly #env: Record<string, string> = {
    PATH: `${icebergBin}:${Deno.env.get("PATH")}`,
    HOME: this.folder.path,
    PYTHONPATH: `${this.folder.path}:${import.meta.dirname}`,
    PYTHONDONTWRITEBYTECODE: "1",
    AWS_EC2_METADATA_DISABLED: "true",
    SINK_ADDRESS: this.sinkAddress,
    // No value may depend on the machine's zone.
    TZ: "America/New_York",
  };
  #sink: Job | undefined;

  static async create(): Promise<IcebergProject> {
    const project = new IcebergProject();
    for (const words of [["init", "iceberg"], ["proto"]]) {
      const { code, stderr } = await runInProcess("conveyor", [
        ...words,
        project.folder.path,
      ], {});
      assertEquals(code, 0, stderr);
    }
    await project.shell.output(
      "python -m grpc_tools.protoc -I . conveyor/*.proto --python_out=. --grpc_python_out=.",
    );
    project.folder.edit("iceberg.yaml", "127.0.0.1:50062", project.sinkAddress);
    return project;
  }

  get shell(): Shell {
    return new Shell(this.folder.path, this.#env);
  }

  /** Writes the page's settings. The sink reaches the catalog at `port`. */
  useCatalog(server: SeaweedServer, port: number = server.catalogPort): void {
    const settings = blocksOf(icebergPage, "yaml").find((text) =>
      text.startsWith("catalog:")
    )!
      .replace("https://catalog.example.com", `http://127.0.0.1:${port}`)
      .replace("https://s3.example.com", `http://${server.s3Address}`);
    assertEquals(settings.match(/.*https:.*/g), null);
    this.folder.write(".pyiceberg.yaml", settings);
    this.#env.READER_CATALOG = `http://127.0.0.1:${server.catalogPort}`;
    this.#env.READER_S3 = server.s3Address;
  }

  /** Kills the sink if it runs, and starts this module. */
  async startSink(module = "sink"): Promise<Job> {
    await this.#sink?.end("SIGKILL");
    this.#sink = await this.shell.start(
      `sh -c 'echo starting; exec python -m ${module} ${this.sinkAddress}'`,
      "starting",
    );
    await until(() => isListening(this.#port));
    return this.#sink;
  }

  /** The rows that DuckDB finds. The query calls the table `lake`. */
  async query(sql: string): Promise<unknown[][]> {
    this.folder.write("query.sql", sql);
    return JSON.parse(
      await this.shell.output('python -m reader "$(cat query.sql)"'),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#sink?.end("SIGKILL");
    this.folder[Symbol.dispose]();
  }
}
