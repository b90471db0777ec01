/** A MinIO server for one test. `.ci/servers/minio` installs it. */
import { AwsClient } from "aws4fetch";
import { freePort } from "../../fixtures/free_ports.ts";
import { findProgram, ServerProgram, serversFolder } from "./server_program.ts";

const program = findProgram("minio", `${serversFolder}/minio/bin`);

/** The reason why the server cannot run, or undefined. */
export const minioMissing: string | undefined = program
  ? undefined
  : "MinIO is not installed; run .ci/servers/minio";

export class MinioServer extends ServerProgram {
  readonly port: number;
  readonly url: string;
  /** The credentials, as options of the connector. */
  readonly keys = { access_key_id: "ada", secret_access_key: "lovelace" };
  readonly #client = new AwsClient({
    accessKeyId: this.keys.access_key_id,
    secretAccessKey: this.keys.secret_access_key,
    service: "s3",
    region: "us-east-1",
  });

  static async start(): Promise<MinioServer> {
    const server = new MinioServer(freePort());
    await server.restart();
    return server;
  }

  private constructor(port: number) {
    super(
      [
        program!,
        "server",
        "--certs-dir=certs",
        `--address=127.0.0.1:${port}`,
        "--config",
      ],
      JSON.stringify({ version: "v1", pools: [["data"]] }),
    );
    this.port = port;
    this.url = `http://127.0.0.1:${port}`;
  }

  restart(): Promise<void> {
    return this.launch(async () => await this.ask("GET", "") !== "", {
      MINIO_ROOT_USER: this.keys.access_key_id,
      MINIO_ROOT_PASSWORD: this.keys.secret_access_key,
      MINIO_BROWSER: "off",
      // Otherwise the server asks its makers for a newer version.
      MINIO_UPDATE: "off",
    });
  }

  /** Sends a signed request. Fails unless the server accepts it. */
  async ask(
    method: string,
    path: string,
    body?: string,
    service: "s3" | "sts" = "s3",
  ): Promise<string> {
    const response = await fetch(
      await this.#client.sign(`${this.url}/${path}`, {
        method,
        body: body ?? null,
        aws: { service },
        ...service === "sts" &&
          { headers: { "content-type": "application/x-www-form-urlencoded" } },
      }),
    );
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path} failed: ${text}`);
    return text;
  }
}
