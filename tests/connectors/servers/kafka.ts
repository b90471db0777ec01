/** An Apache Kafka broker for one test. `.ci/servers/kafka` installs it, and `.ci/long_servers/old_kafka` 2.8.2. */
import { Buffer } from "node:buffer";
import { existsSync } from "node:fs";
import { Admin, Producer } from "@platformatic/kafka";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { signalled } from "../../fixtures/process/signalled.ts";
import { until } from "../../fixtures/time/until.ts";
import { serversFolder, tlsFolder } from "./server_program.ts";

const isOld = Deno.env.get("CONVEYOR_TEST_KAFKA") === "old";
const jars = `${serversFolder}/${isOld ? "old_kafka" : "kafka"}`;

/** The reason why the broker cannot run, or undefined. */
export const kafkaMissing: string | undefined = existsSync(jars)
  ? undefined
  : "Kafka is not installed; run .ci/servers/kafka";

export class KafkaServer implements AsyncDisposable {
  readonly address: string = `127.0.0.1:${freePort()}`;
  readonly #behindSecureProxy = freePort();
  /** Carries all connections of clients that start at `secureAddress`. */
  readonly secureProxy: TcpProxy = new TcpProxy(this.#behindSecureProxy);
  /** Needs TLS with `tests/fixtures/net/tls/ca.pem`, and SASL as "ada" with the password "lovelace", or an unsigned JWT. */
  readonly secureAddress: string = `localhost:${this.secureProxy.port}`;
  readonly #behindProxy = freePort();
  /** Carries all connections of clients that start at `proxiedAddress`. */
  readonly proxy: TcpProxy = new TcpProxy(this.#behindProxy);
  readonly proxiedAddress: string = `127.0.0.1:${this.proxy.port}`;
  /** Options for clients of the test. */
  readonly client = {
    clientId: "test",
    bootstrapBrokers: [this.address],
    timeout: 30_000,
    retries: 300,
    retryDelay: 100,
  };
  readonly admin: Admin = new Admin(this.client);
  readonly #folder = Deno.makeTempDirSync({ prefix: "conveyor-kafka-" });
  #process: Deno.ChildProcess | undefined;
  #zooKeeper: Deno.ChildProcess | undefined;

  static async start(): Promise<KafkaServer> {
    await using unlessStarted = new AsyncDisposableStack();
    const server = unlessStarted.use(new KafkaServer());
    await server.#create();
    await server.restart();
    unlessStarted.move();
    return server;
  }

  /** Resolves when the broker leads all partitions of the new topic. */
  async createTopic(
    topic: string,
    partitions = 1,
    settings: Readonly<Record<string, string>> = {},
  ): Promise<void> {
    const configs = Object.entries(settings)
      .map(([name, value]) => ({ name, value }));
    const request = { topics: [topic], partitions, replicas: 1, configs };
    await until(() =>
      this.admin.createTopics(request).then(() => true, (error) => {
        // With ZooKeeper, a deleted topic keeps its name for a moment.
        if (isOld && Deno.inspect(error).includes("already exists")) {
          return false;
        }
        throw error;
      })
    );
    await this.leads(topic, partitions);
  }

  /** Resolves when the broker no longer lists the topic. */
  async deleteTopic(topic: string): Promise<void> {
    await this.admin.deleteTopics({ topics: [topic] });
    await until(async () => !(await this.admin.listTopics()).includes(topic));
  }

  /** The offset of a group in partition 0, or -1. */
  async committed(groupId: string, name: string): Promise<number> {
    const [group] = await this.admin.listConsumerGroupOffsets({
      groups: [{ groupId, topics: [{ name, partitionIndexes: [0] }] }],
    });
    return Number(group?.topics[0]?.partitions[0]?.committedOffset ?? -1);
  }

  /** The output of `kafka-consumer-groups.sh --describe`. */
  describeGroup(group: string): Promise<string> {
    return this.tool(
      isOld
        ? "kafka.admin.ConsumerGroupCommand"
        : "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
      ...["--bootstrap-server", this.address, "--timeout", "60000"],
      ...["--describe", "--group", group],
    );
  }

  /** Resolves when the broker leads this many partitions of the topic. */
  leads(name: string, length: number): Promise<void> {
    const partitions = Array.from(
      { length },
      (_, partitionIndex) => ({ partitionIndex, timestamp: -1n }),
    );
    return until(async () => {
      try {
        const { topics } = await this.admin.metadata({
          topics: [name],
          forceUpdate: true,
        });
        if (topics.get(name)?.partitionsCount !== length) return false;
        await this.admin.listOffsets({ topics: [{ name, partitions }] });
        return true;
      } catch {
        return false;
      }
    });
  }

  /** Appends messages. Without `partition` they go to all partitions in turn. */
  async produce(
    topic: string,
    values: readonly (string | Uint8Array)[],
    partition?: number,
  ): Promise<void> {
    const producer = new Producer(this.client);
    try {
      for (let at = 0; at < values.length; at += 2_000) {
        const messages = values.slice(at, at + 2_000).map((value) => (
          {
            topic,
            value: Buffer.from(value),
            ...partition !== undefined && { partition },
          }
        ));
        await producer.send({ messages, acks: -1 });
      }
    } finally {
      await producer.close();
    }
  }

  /** Runs one of Kafka's own tools, and returns its output. */
  async tool(main: string, ...args: readonly string[]): Promise<string> {
    const { success, stdout, stderr } = await this.#java(
      [main, ...args],
    ).output();
    if (!success) throw new Error(new TextDecoder().decode(stderr));
    return new TextDecoder().decode(stdout);
  }

  /** The folder with the log of partition 0. */
  logFolder(topic: string): string {
    return `${this.#folder}/data/${topic}-0`;
  }

  async kill(): Promise<void> {
    if (this.#process) signalled(this.#process, "SIGKILL");
    await this.#process?.status;
    this.#process = undefined;
  }

  /** Kills the broker if it runs, and starts it with the same data and ports. */
  async restart(): Promise<void> {
    await this.kill();
    this.#process = this.#java(["kafka.Kafka", "server.properties"]).spawn();
    const ended = this.#process.output().then(({ code, stdout, stderr }) => {
      const output = [stdout, stderr].map((bytes) =>
        new TextDecoder().decode(bytes)
      );
      throw new Error(`Kafka ended with code ${code}: ${output.join("")}`);
    });
    await until(() =>
      Promise.race([
        ended,
        this.admin.listTopics().then(() => true, () => false),
      ])
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.admin.close();
    await this.kill();
    if (this.#zooKeeper) signalled(this.#zooKeeper, "SIGKILL");
    await this.#zooKeeper?.output();
    await this.proxy[Symbol.asyncDispose]();
    await this.secureProxy[Symbol.asyncDispose]();
    await Deno.remove(this.#folder, { recursive: true });
  }

  async #create(): Promise<void> {
    const pem = (name: string) =>
      Deno.readTextFileSync(`${tlsFolder}/${name}`).replaceAll("\n", "\\n");
    const controller = `127.0.0.1:${freePort()}`;
    const direct = `PLAINTEXT://${this.address}`;
    const security = "org.apache.kafka.common.security";
    const listeners =
      `${direct},SASL_SSL://127.0.0.1:${this.#behindSecureProxy},PROXIED://127.0.0.1:${this.#behindProxy}`;
    const control = isOld
      ? `broker.id=1
      zookeeper.connect=${controller}
      zookeeper.session.timeout.ms=6000
      zookeeper.connection.timeout.ms=60000
      listeners=${listeners}
      authorizer.class.name=kafka.security.authorizer.AclAuthorizer`
      : `node.id=1
      process.roles=broker,controller
      controller.quorum.voters=1@${controller}
      controller.listener.names=CONTROLLER
      listeners=${listeners},CONTROLLER://${controller}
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
      allow.everyone.if.no.acl.found=true
      socket.request.max.bytes=8000000
      log.dirs=data
      log.cleaner.backoff.ms=200
      log.cleaner.dedupe.buffer.size=4000000
      group.initial.rebalance.delay.ms=0
      offsets.topic.num.partitions=1
      offsets.topic.replication.factor=1
      transaction.state.log.num.partitions=1
      transaction.state.log.replication.factor=1
      transaction.state.log.min.isr=1`,
    );
    if (isOld) return await this.#startZooKeeper(controller);
    await this.tool(
      ...["kafka.tools.StorageTool", "format"],
      "--config=server.properties",
      "--cluster-id=Y29udmV5b3ItdGVzdGluZw",
      "--add-scram=SCRAM-SHA-512=[name=ada,password=lovelace]",
    );
  }

  async #startZooKeeper(address: string): Promise<void> {
    await Deno.writeTextFile(
      `${this.#folder}/zookeeper.properties`,
      `dataDir=${this.#folder}/zookeeper
      clientPortAddress=127.0.0.1
      clientPort=${address.split(":")[1]}
      admin.enableServer=false`,
    );
    this.#zooKeeper = this.#java([
      "org.apache.zookeeper.server.ZooKeeperServerMain",
      "./zookeeper.properties",
    ]).spawn();
    await this.tool(
      ...["kafka.admin.ConfigCommand", "--zookeeper", address, "--alter"],
      ...["--entity-type", "users", "--entity-name", "ada"],
      ...["--add-config", "SCRAM-SHA-512=[password=lovelace]"],
    );
  }

  #java(args: readonly string[]): Deno.Command {
    return new Deno.Command("java", {
      args: [
        ...["-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"],
        ...[`-Djava.io.tmpdir=${this.#folder}`, "-cp", `${jars}/*`, ...args],
      ],
      cwd: this.#folder,
      stdin: "null",
      stdout: "piped",
      stderr: "piped",
    });
  }
}
