/** A mock of an MSK broker without topics, on loopback. It checks the signature of each login. */
import { Buffer } from "node:buffer";
import { Writer } from "@platformatic/kafka";
import { AwsV4Signer } from "aws4fetch";
import { tlsFolder } from "../../fixtures/servers/server_program.ts";

const pem = (name: string) => Deno.readTextFileSync(`${tlsFolder}/${name}`);
const keys = { metadata: 3, handshake: 17, versions: 18, login: 36 };
/** The key and the only version of each request. */
const versions = [[keys.metadata, 8], [keys.handshake, 1], [keys.login, 1]];

export class MockMsk implements AsyncDisposable {
  readonly region = "eu-west-1";
  /** The key id of each accepted login. */
  readonly logins: string[] = [];
  sessionMs = 3_600_000;
  /** Gives the reason to refuse a token that has a valid signature. */
  refusal: (keyId: string, token: string) => string | false = () => false;
  readonly #listener = Deno.listenTls({
    hostname: "127.0.0.1",
    port: 0,
    cert: pem("server.pem"),
    key: pem("server.key"),
  });
  readonly address = `localhost:${this.#listener.addr.port}`;
  readonly tls = { ca: pem("ca.pem") };
  readonly #open = new Set<Deno.Conn>();
  readonly #running = [this.#accept()];

  async [Symbol.asyncDispose](): Promise<void> {
    this.#listener.close();
    for (const connection of this.#open) this.#close(connection);
    await Promise.allSettled(this.#running);
  }

  async #accept(): Promise<void> {
    for await (const connection of this.#listener) {
      this.#open.add(connection);
      this.#running.push(
        this.#serve(connection).catch(() => {})
          .finally(() => this.#close(connection)),
      );
    }
  }

  #close(connection: Deno.Conn): void {
    if (this.#open.delete(connection)) connection.close();
  }

  async #serve(connection: Deno.Conn): Promise<void> {
    let unread = Buffer.alloc(0);
    const chunk = new Uint8Array(16_384);
    for (let size; (size = await connection.read(chunk));) {
      unread = Buffer.concat([unread, chunk.subarray(0, size)]);
      while (unread.length > 4 && unread.length >= 4 + unread.readInt32BE()) {
        const request = unread.subarray(4, 4 + unread.readInt32BE());
        unread = unread.subarray(4 + request.length);
        const answer = Writer.create().appendInt32(request.readInt32BE(4));
        await this.#answer(request, answer);
        await connection.write(answer.prependLength().buffer);
      }
    }
  }

  async #answer(request: Buffer, out: Writer): Promise<Writer> {
    switch (request.readInt16BE()) {
      case keys.versions: {
        const isCompact = request.readInt16BE(2) >= 3;
        return out.appendInt16(0).appendArray(
          versions,
          (out, [key, version]) =>
            out.appendInt16(key!).appendInt16(version!).appendInt16(version!),
          isCompact,
          isCompact,
        ).appendInt32(0).append(Buffer.alloc(isCompact ? 1 : 0));
      }
      case keys.handshake:
        return out.appendInt16(0).appendInt32(0);
      case keys.login: {
        const reason = await this.#logIn(
          /Bearer ([\w-]+)/.exec(`${request}`)![1]!,
        );
        return out.appendInt16(reason ? 58 : 0).appendString(
          reason || null,
          false,
        )
          .appendBytes(Buffer.from('{"version":"2020_10_22"}'), false)
          .appendInt64(BigInt(this.sessionMs));
      }
      default:
        // One broker, and zeros for no rack, no cluster id and no topics.
        return out.appendInt32(0).appendInt32(1).appendInt32(1)
          .appendString("localhost", false)
          .appendInt32(this.#listener.addr.port).append(Buffer.alloc(16));
    }
  }

  /** The keys are those of `MockRoles`. Returns the reason of a refusal. */
  async #logIn(token: string): Promise<string | false> {
    const { searchParams } = new URL(`${Buffer.from(token, "base64url")}`);
    const [accessKeyId = ""] = searchParams.get("X-Amz-Credential")!.split("/");
    const { url } = await new AwsV4Signer({
      url:
        `https://kafka.${this.region}.amazonaws.com/?Action=kafka-cluster:Connect&X-Amz-Expires=900`,
      accessKeyId,
      secretAccessKey: accessKeyId.replace("id", "secret"),
      sessionToken: accessKeyId.replace("id", "session"),
      service: "kafka-cluster",
      region: this.region,
      datetime: searchParams.get("X-Amz-Date")!,
      signQuery: true,
    }).sign();
    const isValid = [...url.searchParams]
      .every(([name, value]) => searchParams.get(name) === value);
    const reason = isValid ? this.refusal(accessKeyId, token) : "Access denied";
    if (!reason) this.logins.push(accessKeyId);
    return reason;
  }
}
