/** SeaweedFS as a REST catalog of Iceberg with S3, for one test. `.ci/servers/seaweedfs` installs it. */
import { rmSync } from "node:fs";
import { AwsClient } from "aws4fetch";
import { freePort } from "../../fixtures/process/free_ports.ts";
import {
  findProgram,
  isListening,
  ServerProgram,
  serversFolder,
} from "./server_program.ts";

const program = findProgram("weed", `${serversFolder}/seaweedfs/bin`);
const keys = { accessKeyId: "ada", secretAccessKey: "lovelace" };

/** The reason why the server cannot run, or undefined. */
export const seaweedMissing: string | undefined = program
  ? undefined
  : "SeaweedFS is not installed; run .ci/servers/seaweedfs";

export class SeaweedServer extends ServerProgram {
  readonly catalogPort: number;
  readonly s3Address: string;
  readonly #s3Port: number;
  /** The server has no flag for the place of these files. */
  readonly #sockets: readonly string[];

  /** The server has the table bucket `warehouse`. */
  static async start(): Promise<SeaweedServer> {
    await using stack = new AsyncDisposableStack();
    const server = stack.use(new SeaweedServer(freePort(), freePort()));
    await server.launch(async () =>
      await isListening(server.catalogPort) && await isListening(server.#s3Port)
    );
    await server.#createBucket();
    stack.move();
    return server;
  }

  private constructor(catalogPort: number, s3Port: number) {
    const parts = ["master", "volume", "filer", "s3"].map((name) => ({
      name,
      port: name === "s3" ? s3Port : freePort(),
      grpcPort: freePort(),
    }));
    const credentials = [{
      accessKey: keys.accessKeyId,
      secretKey: keys.secretAccessKey,
    }];
    super(
      [
        program!,
        "-logtostderr",
        "server",
        "-dir=.",
        "-ip=127.0.0.1",
        "-ip.bind=127.0.0.1",
        "-master.telemetry=false",
        "-master.peers=none",
        "-master.volumeSizeLimitMB=64",
        "-volume.max=32",
        ...parts.flatMap((
          { name, port, grpcPort },
        ) => [`-${name}.port=${port}`, `-${name}.port.grpc=${grpcPort}`]),
        "-filer.localSocket=filer.sock",
        "-s3",
        "-s3.localSocket=s3.sock",
        `-s3.port.iceberg=${catalogPort}`,
        "-s3.config",
      ],
      JSON.stringify({
        identities: [{ name: "ada", credentials, actions: ["Admin"] }, {
          name: "anonymous",
          actions: ["Admin"],
        }],
      }),
    );
    this.catalogPort = catalogPort;
    this.#s3Port = s3Port;
    this.s3Address = `127.0.0.1:${s3Port}`;
    this.#sockets = parts.map(({ name, grpcPort }) =>
      `/tmp/seaweedfs-${name}-grpc-${grpcPort}.sock`
    );
  }

  override async kill(): Promise<void> {
    await super.kill();
    for (const path of this.#sockets) rmSync(path, { force: true });
  }

  async #createBucket(): Promise<void> {
    const client = new AwsClient({
      ...keys,
      service: "s3tables",
      region: "us-east-1",
    });
    const response = await client.fetch(`http://${this.s3Address}/buckets`, {
      method: "PUT",
      body: JSON.stringify({ name: "warehouse" }),
    });
    const text = await response.text();
    if (!response.ok) {
      throw new Error(`Cannot create the table bucket: ${text}`);
    }
  }
}
