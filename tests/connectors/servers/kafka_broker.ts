/** One process of Kafka. `.ci/servers/kafka` installs it, and `.ci/servers/old_kafka` 2.8.2. */
import { Link } from "../../fixtures/net/link.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import {
  javaFlags,
  JavaServer,
  savedClasses,
  savingClasses,
} from "./java_server.ts";
import { metadataAt } from "./kafka_leaders.ts";
import { output, serversFolder, tlsFolder } from "./server_program.ts";
import { copyFolder, template } from "./template.ts";

/** True if the brokers are of version 2.8, which needs ZooKeeper. */
export const isOld: boolean = Deno.env.get("CONVEYOR_TEST_KAFKA") === "old";
export const jars = `${serversFolder}/${isOld ? "old_kafka" : "kafka"}`;

const classPath = ["-cp", `${jars}/*`];
const clusterId = "Y29udmV5b3ItdGVzdGluZw";
const formatArgs = [
  ...["format", "--config=server.properties", `--cluster-id=${clusterId}`],
  "--add-scram=SCRAM-SHA-512=[name=ada,password=lovelace]",
];

export class KafkaBroker implements AsyncDisposable {
  readonly address: string = `127.0.0.1:${freePort()}`;
  /** Carries the connections to this broker of clients that start at a `secureAddress`. */
  readonly secureProxy: TcpProxy;
  /** Needs TLS with `tests/fixtures/net/tls/ca.pem`, and SASL as "ada" with the password "lovelace", or an unsigned JWT. */
  readonly secureAddress: string;
  /** Carries the connections to this broker of clients that start at a `proxiedAddress`. */
  readonly proxy: TcpProxy;
  readonly proxiedAddress: string;
  readonly #controller = `127.0.0.1:${freePort()}`;
  readonly #folder = Deno.makeTempDirSync({ prefix: "conveyor-kafka-" });
  #classes: readonly string[] = [];
  #process: JavaServer | undefined;
  #zooKeeper: JavaServer | undefined;

  /** `link` is that of both proxies. */
  constructor(readonly id: number, readonly link: Link = new Link()) {
    this.secureProxy = new TcpProxy(freePort(), link);
    this.secureAddress = `localhost:${this.secureProxy.port}`;
    this.proxy = new TcpProxy(freePort(), link);
    this.proxiedAddress = `127.0.0.1:${this.proxy.port}`;
  }

  get isRunning(): boolean {
    return this.#process !== undefined;
  }

  /** Writes the files of this member of `cluster`. `restart()` then starts it. */
  async create(cluster: readonly KafkaBroker[]): Promise<void> {
    await this.#configure(cluster);
    if (isOld) return this === cluster[0] ? this.#startZooKeeper() : undefined;
    const made = await template(
      jars,
      [...javaFlags, ...formatArgs],
      KafkaBroker.#fillTemplate,
    );
    await copyFolder(`${made}/data`, `${this.#folder}/data`);
    await Deno.writeTextFile(
      `${this.#folder}/data/meta.properties`,
      `version=1\ncluster.id=${clusterId}\nnode.id=${this.id}\n`,
    );
    this.#classes = [savedClasses(made)];
  }

  /** Runs one of Kafka's own tools, and returns its output. */
  tool(main: string, ...args: readonly string[]): Promise<string> {
    const flags = [
      ...javaFlags,
      ...this.#classes,
      `-Djava.io.tmpdir=${this.#folder}`,
    ];
    return output("java", {
      args: [...flags, ...classPath, main, ...args],
      cwd: this.#folder,
    });
  }

  /** The folder with the log of partition 0. */
  logFolder(topic: string): string {
    return `${this.#folder}/data/${topic}-0`;
  }

  async kill(): Promise<void> {
    await this.#process?.kill();
    this.#process = undefined;
  }

  /** The broker is silent during `work`, as behind a broken network. It does not count as running. */
  async whileFrozen(work: () => Promise<unknown>): Promise<void> {
    const process = this.#process!;
    process.freeze();
    this.#process = undefined;
    await work().finally(() => (this.#process = process).thaw());
  }

  /** Kills the broker if it runs, and starts it with the same data and ports. */
  async restart(): Promise<void> {
    await this.kill();
    const args = [
      ...this.#classes,
      ...classPath,
      "kafka.Kafka",
      "server.properties",
    ];
    this.#process = new JavaServer(this.#folder, args);
    await this.#process.ready(async () =>
      (await this.knownBrokers()).includes(this.id)
    );
  }

  /** Starts the broker again with one more line of `server.properties`. */
  async restartWith(setting: string): Promise<void> {
    const file = `${this.#folder}/server.properties`;
    await Deno.writeTextFile(file, `\n${setting}`, { append: true });
    // ZooKeeper keeps the id of a killed broker until its session ends, and refuses the new one.
    if (isOld) await this.#process?.kill("SIGTERM");
    await this.restart();
  }

  /** The ids of the brokers that this broker names to clients. */
  async knownBrokers(): Promise<number[]> {
    const { brokers } = await metadataAt(this.address);
    return brokers.map(({ nodeId }) => nodeId);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    await this.#zooKeeper?.kill();
    await this.proxy[Symbol.asyncDispose]();
    await this.secureProxy[Symbol.asyncDispose]();
    await Deno.remove(this.#folder, { recursive: true });
  }

  static async #fillTemplate(folder: string): Promise<void> {
    await using broker = new KafkaBroker(1);
    await broker.#configure([broker]);
    await broker.tool("kafka.tools.StorageTool", ...formatArgs);
    await copyFolder(`${broker.#folder}/data`, `${folder}/data`);
    broker.#classes = [savingClasses(folder)];
    await broker.restart();
    await broker.#process!.kill("SIGTERM");
  }

  async #configure(cluster: readonly KafkaBroker[]): Promise<void> {
    const pem = (name: string) =>
      Deno.readTextFileSync(`${tlsFolder}/${name}`).replaceAll("\n", "\\n");
    const voters = cluster.map((each) => `${each.id}@${each.#controller}`);
    const replicas = cluster.length, majority = Math.floor(replicas / 2) + 1;
    const direct = `PLAINTEXT://${this.address}`;
    const security = "org.apache.kafka.common.security";
    const listeners =
      `${direct},SASL_SSL://127.0.0.1:${this.secureProxy.target},PROXIED://127.0.0.1:${this.proxy.target}`;
    // Until the controllers have a leader, they accept only the votes of a super user.
    const superUsers = replicas > 1 ? "super.users=User:ANONYMOUS" : "";
    const control = isOld
      ? `broker.id=${this.id}
      zookeeper.connect=${cluster[0]!.#controller}
      zookeeper.session.timeout.ms=6000
      zookeeper.connection.timeout.ms=60000
      listeners=${listeners}
      authorizer.class.name=kafka.security.authorizer.AclAuthorizer`
      : `node.id=${this.id}
      process.roles=broker,controller
      controller.quorum.voters=${voters}
      controller.listener.names=CONTROLLER
      listeners=${listeners},CONTROLLER://${this.#controller}
      authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer`;
    await Deno.writeTextFile(
      `${this.#folder}/server.properties`,
      `${control}
      advertised.listeners=${direct},SASL_SSL://${this.secureAddress},PROXIED://${this.proxiedAddress}
      listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL,PROXIED:PLAINTEXT,CONTROLLER:PLAINTEXT
      ssl.keystore.type=PEM
      ssl.keystore.key=${pem("server.key")}
      ssl.keystore.certificate.chain=${pem("server.pem")}
      sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512,OAUTHBEARER
      listener.name.sasl_ssl.oauthbearer.sasl.jaas.config=${security}.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="broker";
      listener.name.sasl_ssl.oauthbearer.connections.max.reauth.ms=3600000
      listener.name.sasl_ssl.plain.sasl.jaas.config=${security}.plain.PlainLoginModule required user_ada="lovelace";
      listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=${security}.scram.ScramLoginModule required;
      ${superUsers}
      allow.everyone.if.no.acl.found=true
      socket.request.max.bytes=8000000
      default.replication.factor=${replicas}
      min.insync.replicas=${majority}
      auto.leader.rebalance.enable=false
      log.dirs=data
      log.cleaner.backoff.ms=200
      log.cleaner.dedupe.buffer.size=4000000
      group.initial.rebalance.delay.ms=0
      offsets.topic.num.partitions=1
      offsets.topic.replication.factor=${replicas}
      transaction.state.log.num.partitions=1
      transaction.state.log.replication.factor=${replicas}
      transaction.state.log.min.isr=${majority}`,
    );
  }

  async #startZooKeeper(): Promise<void> {
    const address = this.#controller;
    await Deno.writeTextFile(
      `${this.#folder}/zookeeper.properties`,
      `dataDir=${this.#folder}/zookeeper
      clientPortAddress=127.0.0.1
      clientPort=${address.split(":")[1]}
      admin.enableServer=false`,
    );
    this.#zooKeeper = new JavaServer(this.#folder, [
      ...classPath,
      "org.apache.zookeeper.server.ZooKeeperServerMain",
      "./zookeeper.properties",
    ]);
    await this.tool(
      ...["kafka.admin.ConfigCommand", "--zookeeper", address, "--alter"],
      ...["--entity-type", "users", "--entity-name", "ada"],
      ...["--add-config", "SCRAM-SHA-512=[password=lovelace]"],
    );
  }
}
