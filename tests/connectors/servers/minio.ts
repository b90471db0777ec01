/** A MinIO server for one test. `.ci/servers/minio` installs it. */
import { AwsClient } from "aws4fetch";
import { freePort } from "../../fixtures/process/free_ports.ts";
import {
  findProgram,
  ServerProgram,
  serversFolder,
  tlsFolder,
} from "./server_program.ts";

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

  /** The option `tls` of the connector, for a server with TLS. */
  readonly tls = { ca: Deno.readTextFileSync(`${tlsFolder}/address.pem`) };

  static async start({ hasTls = false } = {}): Promise<MinioServer> {
    const server = new MinioServer(freePort(), hasTls);
    await server.restart();
    return server;
  }

  private constructor(port: number, hasTls: boolean) {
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
    this.url = `${hasTls ? "https" : "http"}://127.0.0.1:${port}`;
    if (!hasTls) return;
    const certs = `${this.folder}/certs`;
    Deno.mkdirSync(certs);
    Deno.copyFileSync(`${tlsFolder}/address.pem`, `${certs}/public.crt`);
    Deno.copyFileSync(`${tlsFolder}/address.key`, `${certs}/private.key`);
  }

  restart(): Promise<void> {
    return this.launch(async () => await this.ask("GET", "") !== "", {
      MINIO_ROOT_USER: this.keys.access_key_id,
      MINIO_ROOT_PASSWORD: this.keys.secret_access_key,
      MINIO_KMS_SECRET_KEY: `test-key:${btoa("k".repeat(32))}`,
      MINIO_BROWSER: "off",
      // Otherwise the server asks its makers for a newer version.
      MINIO_UPDATE: "off",
    });
  }

  /** Sends a signed request. Fails unless the server accepts it. */
  async ask(
    method: string,
    path: string,
    body?: string | Uint8Array<ArrayBuffer>,
    service: "s3" | "sts" = "s3",
  ): Promise<string> {
    using client = Deno.createHttpClient({ caCerts: [this.tls.ca] });
    const response = await fetch(
      await this.#client.sign(`${this.url}/${path}`, {
        method,
        body: body ?? null,
        aws: { service },
        ...service === "sts" &&
          { headers: { "content-type": "application/x-www-form-urlencoded" } },
      }),
      { client },
    );
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path} failed: ${text}`);
    return text;
  }
}
