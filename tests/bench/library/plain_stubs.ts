/** Clients and servers of grpc-js, with the codecs of protobufjs. The third argument is the folder of the `.proto` files. */
import { Buffer } from "node:buffer";
import process from "node:process";
import grpc from "@grpc/grpc-js";
import protobuf from "protobufjs";

/** protobufjs makes its messages at run time. */
// deno-lint-ignore no-explicit-any
export type Untyped = any;

const root = await protobuf.load(
  ["source", "transform", "sink", "lookup"].map((name) =>
    `${process.argv[4]}${name}.proto`
  ),
);
root.resolveAll();

function definitionOf(name: string): grpc.ServiceDefinition {
  const encoder = (type: protobuf.Type) => (message: object) => {
    const { buffer, byteOffset, length } = type.encode(message).finish();
    return Buffer.from(buffer, byteOffset, length);
  };
  const { methodsArray } = root.lookupService(`conveyor.${name}`);
  return Object.fromEntries(methodsArray.map((method) => {
    const request = method.resolvedRequestType!;
    const response = method.resolvedResponseType!;
    return [method.name, {
      path: `/conveyor.${name}/${method.name}`,
      requestStream: method.requestStream === true,
      responseStream: method.responseStream === true,
      requestSerialize: encoder(request),
      requestDeserialize: (bytes: Buffer) => request.decode(bytes),
      responseSerialize: encoder(response),
      responseDeserialize: (bytes: Buffer) => response.decode(bytes),
    }];
  }));
}

export function connect(service: string, address: string): Untyped {
  const Client = grpc.makeGenericClientConstructor(
    definitionOf(service),
    service,
  );
  return new Client(address, grpc.credentials.createInsecure());
}

export function ask(
  client: Untyped,
  method: string,
  request: object,
): Promise<Untyped> {
  return new Promise((resolve, reject) =>
    client[method](
      request,
      (error: unknown, answer: unknown) =>
        error ? reject(error) : resolve(answer),
    )
  );
}

export function serve(
  service: string,
  address: string,
  methods: grpc.UntypedServiceImplementation,
): Promise<grpc.Server> {
  const server = new grpc.Server();
  server.addService(definitionOf(service), methods);
  return new Promise((resolve, reject) =>
    server.bindAsync(
      address,
      grpc.ServerCredentials.createInsecure(),
      (error) => error ? reject(error) : resolve(server),
    )
  );
}

export function unary(
  answer: (request: Untyped) => object,
): grpc.handleUnaryCall<Untyped, object> {
  return ({ request }, reply) => reply(null, answer(request));
}

/** Answers each message of a stream with one message. */
export function streamed(
  answer: (request: Untyped) => object,
): grpc.handleBidiStreamingCall<Untyped, object> {
  return (call) => {
    call.on("data", (request) => call.write(answer(request)));
    call.on("end", () => call.end());
  };
}
