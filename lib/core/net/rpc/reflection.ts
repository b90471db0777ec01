/**
 * Server reflection for tools such as grpcurl, over the descriptors that protoc has generated. The
 * npm package for this is not used. It adds 25 MB, an old proto loader and file access, and would
 * save little code.
 */
import {
  camelCase,
  type Declaration,
  Enum,
  RpcService,
  Type,
} from "../../../../proto/declarations.ts";
import {
  type Descriptor,
  fileDescriptors,
} from "../../../../proto/descriptors.ts";
import type {
  ServerReflectionMethods,
  ServerReflectionRequest,
  ServerReflectionResponse,
} from "../../../../proto/messages/reflection.ts";
import type { MessageInit } from "../../../../proto/codec.ts";
import { type Service, serviceOf } from "../../../../proto/service.ts";
import { schema } from "../../../../proto/schema.ts";
import { Code } from "../../../base/errors.ts";
import type { Handlers } from "./handler.ts";

/** Both versions of the reflection service. Older tools know only the second. */
export const reflectionServices: readonly Service<ServerReflectionMethods>[] = [
  serviceOf("grpc.reflection.v1.ServerReflection"),
  serviceOf("grpc.reflection.v1alpha.ServerReflection"),
];

/** The reflection handlers of a server with these services. */
export function reflectionHandlers(
  services: readonly string[],
): Handlers<ServerReflectionMethods> {
  return {
    async *serverReflectionInfo(requests) {
      for await (const request of requests) {
        yield {
          validHost: request.host,
          originalRequest: request,
          ...answer(request, services),
        };
      }
    },
  };
}

function answer(
  request: ServerReflectionRequest,
  services: readonly string[],
): MessageInit<ServerReflectionResponse> {
  const {
    fileByFilename,
    fileContainingSymbol,
    fileContainingExtension,
    allExtensionNumbersOfType,
    listServices,
  } = request;
  if (listServices !== undefined) {
    return {
      listServicesResponse: { service: services.map((name) => ({ name })) },
    };
  }
  if (allExtensionNumbersOfType !== undefined) {
    // The types of this contract have no extensions.
    return schema.lookup(allExtensionNumbersOfType) instanceof Type
      ? {
        allExtensionNumbersResponse: {
          baseTypeName: allExtensionNumbersOfType,
        },
      }
      : notFound(allExtensionNumbersOfType);
  }
  if (fileContainingExtension !== undefined) {
    const { containingType, extensionNumber } = fileContainingExtension;
    return notFound(`extension ${extensionNumber} of ${containingType}`);
  }
  if (fileByFilename === undefined && fileContainingSymbol === undefined) {
    return refused(
      Code.InvalidArgument,
      "Cannot answer the request: it has no field that names a file, symbol or service",
    );
  }
  const file = fileByFilename ?? fileOf(fileContainingSymbol!);
  if (file === undefined || !descriptors.has(file)) {
    return notFound(fileByFilename ?? fileContainingSymbol!);
  }
  return { fileDescriptorResponse: { fileDescriptorProto: withImports(file) } };
}

function notFound(name: string): MessageInit<ServerReflectionResponse> {
  return refused(
    Code.NotFound,
    `Cannot find "${name}": this server has no descriptor of it`,
  );
}

function refused(
  errorCode: Code,
  errorMessage: string,
): MessageInit<ServerReflectionResponse> {
  return { errorResponse: { errorCode, errorMessage } };
}

/** The descriptors by file name. */
const descriptors: ReadonlyMap<string, Descriptor> = new Map(
  fileDescriptors.map((file) => [file.name, file]),
);

/** Finds the file that declares a service, method, message, field, enum or enum value. */
function fileOf(symbol: string): string | undefined {
  return (schema.lookup(symbol) ?? ownerOf(symbol))?.origin.filename;
}

/** Finds the declaration that has a field, a oneof, a method or an enum value. */
function ownerOf(symbol: string): Declaration | undefined {
  const dot = symbol.lastIndexOf("."), name = symbol.slice(dot + 1);
  const scope = symbol.slice(0, Math.max(0, dot)), owner = schema.lookup(scope);
  const members = owner instanceof Type
    ? owner.fields.flatMap(({ name, oneof }) => [name, oneof])
    : owner instanceof RpcService
    ? owner.methods.map(({ name }) => name)
    : [];
  if (members.includes(camelCase(name))) return owner;
  // In protobuf, a value has the scope of its enum, not the enum itself.
  return schema.inside(scope).find((each) =>
    each instanceof Enum && Object.hasOwn(each.values, name)
  );
}

function withImports(first: string): Uint8Array[] {
  const names = new Set([first]);
  // The loop also visits names that are added meanwhile.
  for (const name of names) {
    // Field 3 of google.protobuf.FileDescriptorProto: dependency.
    for (const imported of descriptors.get(name)!.texts(3)) names.add(imported);
  }
  return [...names].map((name) => descriptors.get(name)!.bytes);
}
