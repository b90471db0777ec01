/**
 * The client side of gRPC's interoperability tests, with grpc-js and the options of this package. gRPC's
 * "Interoperability Test Case Descriptions" explain each test.
 */
import { assertEquals, assertRejects } from "@std/assert";
import { Buffer } from "node:buffer";
import { parseAddress } from "../../lib/core/net/address.ts";
import { resolveConnectOptions } from "../../lib/core/net/resolved_options.ts";
import { grpc } from "../../lib/core/net/runtime/grpc.ts";
import {
  echoedHeader,
  echoedTrailer,
  type Empty,
  type OutputRequest,
  payload,
  type PayloadMessage,
  type PayloadSum,
  type SimpleRequest,
  testService,
} from "./interop_service.ts";
import { tlsFile, tlsName } from "./tls_file.ts";

interface Answer<O> {
  readonly message: O;
  readonly header: grpc.Metadata;
  readonly trailer: grpc.Metadata;
}

/** Connects to the server on this loopback port. */
export async function connectInterop(
  port: number,
  tls: boolean,
): Promise<grpc.Client> {
  const address = parseAddress(`http${tls ? "s" : ""}://127.0.0.1:${port}`);
  const { credentials, channel } = await resolveConnectOptions(
    address,
    tls ? { tls: { ca: tlsFile("ca.pem"), serverName: tlsName } } : {},
  );
  return new grpc.Client(address.target, credentials, channel);
}

function unary<I, O>(
  client: grpc.Client,
  method: grpc.MethodDefinition<I, O>,
  request: I,
  metadata = new grpc.Metadata(),
): Promise<Answer<O>> {
  return new Promise((resolve, reject) => {
    let header = new grpc.Metadata();
    let message: O | undefined;
    const call = client.makeUnaryRequest(
      method.path,
      method.requestSerialize,
      method.responseDeserialize,
      request,
      metadata,
      {},
      (error, response) => error ? reject(error) : message = response,
    );
    call.on("metadata", (received) => header = received);
    call.on("status", ({ metadata: trailer }) => {
      if (message) resolve({ message, header, trailer });
    });
  });
}

function duplex(
  client: grpc.Client,
  metadata = new grpc.Metadata(),
  options: grpc.CallOptions = {},
): grpc.ClientDuplexStream<OutputRequest, PayloadMessage> {
  const { path, requestSerialize, responseDeserialize } =
    testService.fullDuplexCall;
  return client.makeBidiStreamRequest(
    path,
    requestSerialize,
    responseDeserialize,
    metadata,
    options,
  );
}

function inputStream(
  client: grpc.Client,
): [grpc.ClientWritableStream<PayloadMessage>, Promise<PayloadSum>] {
  const { path, requestSerialize, responseDeserialize } =
    testService.streamingInputCall;
  const { promise, resolve, reject } = Promise.withResolvers<PayloadSum>();
  const call = client.makeClientStreamRequest(
    path,
    requestSerialize,
    responseDeserialize,
    new grpc.Metadata(),
    {},
    (error, sum) => error ? reject(error) : resolve(sum!),
  );
  return [call, promise];
}

/** The sizes of all messages in the answer. */
async function sizes(
  answers: AsyncIterable<PayloadMessage>,
): Promise<number[]> {
  const found: number[] = [];
  for await (const { payload } of answers) found.push(payload!.body.length);
  return found;
}

/** Fails unless the call ends with this status. */
async function assertStatus(
  call: Promise<unknown>,
  code: grpc.status,
  details?: string,
): Promise<void> {
  const error = await assertRejects(() => call) as grpc.ServiceError;
  assertEquals(error.code, code, error.message);
  if (details !== undefined) assertEquals(error.details, details);
}

const requestSizes = [27_182, 8, 1_828, 45_904];
const answerSizes = [31_415, 9, 2_653, 58_979];

async function pingPong(client: grpc.Client): Promise<void> {
  const call = duplex(client);
  const answers = call[Symbol.asyncIterator]();
  for (const [at, size] of answerSizes.entries()) {
    call.write({
      responseParameters: [{ size }],
      ...payload(requestSizes[at]!),
    });
    const { value } = await answers.next();
    assertEquals(value.payload.body.length, size);
  }
  call.end();
  assertEquals((await answers.next()).done, true);
}

async function statusCodeAndMessage(client: grpc.Client): Promise<void> {
  const responseStatus = { code: 2, message: "test status message" };
  await assertStatus(
    unary(client, testService.unaryCall, { responseStatus }),
    responseStatus.code,
    responseStatus.message,
  );
  const call = duplex(client);
  call.write({ responseStatus });
  call.end();
  await assertStatus(sizes(call), responseStatus.code, responseStatus.message);
}

async function customMetadata(client: grpc.Client): Promise<void> {
  const metadata = new grpc.Metadata();
  const bytes = Buffer.from([0xab, 0xab, 0xab]);
  metadata.set(echoedHeader, "test_initial_metadata_value");
  metadata.set(echoedTrailer, bytes);
  const requireEcho = (header: grpc.Metadata, trailer: grpc.Metadata): void => {
    assertEquals(header.get(echoedHeader), ["test_initial_metadata_value"]);
    assertEquals(trailer.get(echoedTrailer), [bytes]);
  };
  const request = { responseSize: 1, ...payload(1) };
  const { message, header, trailer } = await unary(
    client,
    testService.unaryCall,
    request,
    metadata,
  );
  assertEquals(message.payload?.body.length, 1);
  requireEcho(header, trailer);

  const call = duplex(client, metadata);
  let received = new grpc.Metadata();
  call.on("metadata", (found) => received = found);
  const status = new Promise<grpc.StatusObject>((resolve) =>
    call.on("status", resolve)
  );
  call.write({ responseParameters: [{ size: 1 }], ...payload(1) });
  call.end();
  assertEquals(await sizes(call), [1]);
  requireEcho(received, (await status).metadata);
}

/** The tests by their official names. */
export const interopCases: Readonly<
  Record<string, (client: grpc.Client) => Promise<void>>
> = {
  empty_unary: async (client) => {
    const { message } = await unary<Empty, Empty>(
      client,
      testService.emptyCall,
      {},
    );
    assertEquals(message, {});
  },
  large_unary: async (client) => {
    const request: SimpleRequest = {
      responseSize: 314_159,
      ...payload(271_828),
    };
    const { message } = await unary(client, testService.unaryCall, request);
    assertEquals(message.payload?.body.length, 314_159);
  },
  client_streaming: async (client) => {
    const [call, sum] = inputStream(client);
    for (const size of requestSizes) call.write(payload(size));
    call.end();
    assertEquals((await sum).aggregatedPayloadSize, 74_922);
  },
  server_streaming: async (client) => {
    const { path, requestSerialize, responseDeserialize } =
      testService.streamingOutputCall;
    const call = client.makeServerStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      { responseParameters: answerSizes.map((size) => ({ size })) },
    );
    assertEquals(await sizes(call), answerSizes);
  },
  ping_pong: pingPong,
  empty_stream: async (client) => {
    const call = duplex(client);
    call.end();
    assertEquals(await sizes(call), []);
  },
  timeout_on_sleeping_server: async (client) => {
    const call = duplex(client, undefined, { deadline: Date.now() + 1 });
    call.write(payload(27_182));
    await assertStatus(sizes(call), grpc.status.DEADLINE_EXCEEDED);
  },
  cancel_after_begin: async (client) => {
    const [call, sum] = inputStream(client);
    call.cancel();
    await assertStatus(sum, grpc.status.CANCELLED);
  },
  cancel_after_first_response: async (client) => {
    const call = duplex(client);
    const answers = call[Symbol.asyncIterator]();
    call.write({ responseParameters: [{ size: 31_415 }], ...payload(27_182) });
    assertEquals((await answers.next()).value.payload.body.length, 31_415);
    call.cancel();
    await assertStatus(answers.next(), grpc.status.CANCELLED);
  },
  status_code_and_message: statusCodeAndMessage,
  special_status_message: async (client) => {
    const message =
      "\t\ntest with whitespace\r\nand Unicode BMP ☺ and non-BMP 😈\t\n";
    await assertStatus(
      unary(client, testService.unaryCall, {
        responseStatus: { code: 2, message },
      }),
      2,
      message,
    );
  },
  custom_metadata: customMetadata,
  unimplemented_method: (client) => requireUnimplemented(client, "TestService"),
  unimplemented_service: (client) =>
    requireUnimplemented(client, "UnimplementedService"),
};

async function requireUnimplemented(
  client: grpc.Client,
  service: string,
): Promise<void> {
  const path = `/grpc.testing.${service}/UnimplementedCall`;
  await assertStatus(
    unary(client, { ...testService.emptyCall, path }, {}),
    grpc.status.UNIMPLEMENTED,
  );
}
