/**
 * Goal: the schema matches its specifications. Method: it is compared with tables from other
 * sources. tests/fixtures/wire/wire_contract.txt has the wire contract. The standard services and types
 * come from their own specifications.
 */
import { assert, assertEquals } from "@std/assert";
import protobuf, {
  Enum,
  type Field,
  MapField,
  type Method,
  Namespace,
  type ReflectionObject,
  Service,
  Type,
} from "protobufjs";
import * as own from "../../proto/declarations.ts";
import { parseContract } from "../../proto/proto_files.ts";
import { schema } from "../../proto/schema.ts";

const contract = new URL("../fixtures/wire/wire_contract.txt", import.meta.url);

/** Facts about the standard services, in the form of wire_contract.txt. */
const standardFacts = `\
service grpc.health.v1.Health
rpc grpc.health.v1.Health Check grpc.health.v1.HealthCheckRequest -> grpc.health.v1.HealthCheckResponse
rpc grpc.health.v1.Health List grpc.health.v1.HealthListRequest -> grpc.health.v1.HealthListResponse
rpc grpc.health.v1.Health Watch grpc.health.v1.HealthCheckRequest -> stream grpc.health.v1.HealthCheckResponse
message grpc.health.v1.HealthCheckRequest
field grpc.health.v1.HealthCheckRequest 1 service string
message grpc.health.v1.HealthCheckResponse
enum grpc.health.v1.HealthCheckResponse.ServingStatus
value grpc.health.v1.HealthCheckResponse.ServingStatus 0 UNKNOWN
value grpc.health.v1.HealthCheckResponse.ServingStatus 1 SERVING
value grpc.health.v1.HealthCheckResponse.ServingStatus 2 NOT_SERVING
value grpc.health.v1.HealthCheckResponse.ServingStatus 3 SERVICE_UNKNOWN
field grpc.health.v1.HealthCheckResponse 1 status grpc.health.v1.HealthCheckResponse.ServingStatus
message grpc.health.v1.HealthListRequest
message grpc.health.v1.HealthListResponse
field grpc.health.v1.HealthListResponse 1 statuses map<string, grpc.health.v1.HealthCheckResponse>
service grpc.reflection.v1.ServerReflection
rpc grpc.reflection.v1.ServerReflection ServerReflectionInfo stream grpc.reflection.v1.ServerReflectionRequest -> stream grpc.reflection.v1.ServerReflectionResponse
message grpc.reflection.v1.ServerReflectionRequest
field grpc.reflection.v1.ServerReflectionRequest 1 host string
field grpc.reflection.v1.ServerReflectionRequest 3 file_by_filename string oneof message_request
field grpc.reflection.v1.ServerReflectionRequest 4 file_containing_symbol string oneof message_request
field grpc.reflection.v1.ServerReflectionRequest 5 file_containing_extension grpc.reflection.v1.ExtensionRequest oneof message_request
field grpc.reflection.v1.ServerReflectionRequest 6 all_extension_numbers_of_type string oneof message_request
field grpc.reflection.v1.ServerReflectionRequest 7 list_services string oneof message_request
message grpc.reflection.v1.ExtensionRequest
field grpc.reflection.v1.ExtensionRequest 1 containing_type string
field grpc.reflection.v1.ExtensionRequest 2 extension_number int32
message grpc.reflection.v1.ServerReflectionResponse
field grpc.reflection.v1.ServerReflectionResponse 1 valid_host string
field grpc.reflection.v1.ServerReflectionResponse 2 original_request grpc.reflection.v1.ServerReflectionRequest
field grpc.reflection.v1.ServerReflectionResponse 4 file_descriptor_response grpc.reflection.v1.FileDescriptorResponse oneof message_response
field grpc.reflection.v1.ServerReflectionResponse 5 all_extension_numbers_response grpc.reflection.v1.ExtensionNumberResponse oneof message_response
field grpc.reflection.v1.ServerReflectionResponse 6 list_services_response grpc.reflection.v1.ListServiceResponse oneof message_response
field grpc.reflection.v1.ServerReflectionResponse 7 error_response grpc.reflection.v1.ErrorResponse oneof message_response
message grpc.reflection.v1.FileDescriptorResponse
field grpc.reflection.v1.FileDescriptorResponse 1 file_descriptor_proto repeated bytes
message grpc.reflection.v1.ExtensionNumberResponse
field grpc.reflection.v1.ExtensionNumberResponse 1 base_type_name string
field grpc.reflection.v1.ExtensionNumberResponse 2 extension_number repeated int32
message grpc.reflection.v1.ListServiceResponse
field grpc.reflection.v1.ListServiceResponse 1 service repeated grpc.reflection.v1.ServiceResponse
message grpc.reflection.v1.ServiceResponse
field grpc.reflection.v1.ServiceResponse 1 name string
message grpc.reflection.v1.ErrorResponse
field grpc.reflection.v1.ErrorResponse 1 error_code int32
field grpc.reflection.v1.ErrorResponse 2 error_message string
message google.rpc.Status
field google.rpc.Status 1 code int32
field google.rpc.Status 2 message string
field google.rpc.Status 3 details repeated google.protobuf.Any
message google.rpc.BadRequest
message google.rpc.BadRequest.FieldViolation
field google.rpc.BadRequest.FieldViolation 1 field string
field google.rpc.BadRequest.FieldViolation 2 description string
field google.rpc.BadRequest 1 field_violations repeated google.rpc.BadRequest.FieldViolation
message google.rpc.RetryInfo
field google.rpc.RetryInfo 1 retry_delay google.protobuf.Duration
`;

Deno.test("schema has every fact of the wire contract", () => {
  const facts = linesOf(Deno.readTextFileSync(contract));
  assert(facts.length > 800, `only ${facts.length} facts were read`);
  const found = new Set(ownFacts());
  assertEquals(facts.filter((fact) => !found.has(fact)), []);
});

Deno.test("schema adds only what the wire contract permits", () => {
  const facts = new Set(linesOf(Deno.readTextFileSync(contract)));
  const added = ownFacts("conveyor")
    .filter((fact) => !facts.has(fact))
    .map((fact) => fact.split(" ")[1]!)
    // The wire contract does not define the protocol between nodes, and their log.
    .filter((name) => !/^conveyor\.(cluster|state)\./.test(name));
  // The contract describes the messages of DeadLetters only in words.
  assertEquals([...new Set(added)].sort(), [
    // The restore that a sidecar knows.
    "conveyor.checkpoint.CommitOffsetRequest",
    // The records whose acks were lost.
    "conveyor.common.ProducerTraits",
    // The mark of CSV cells.
    "conveyor.common.Record",
    // The tag that tells equal ids apart.
    "conveyor.common.RecordId",
    // The names beside a sentence, here and in StageStatus.
    "conveyor.common.Related",
    // What a buffer holds, here and in SourceLag.
    "conveyor.router.BufferFill",
    // Replays as jobs, here and below.
    "conveyor.router.CancelReplayRequest",
    "conveyor.router.CancelReplayResponse",
    // Pipelines that leave their shared sources.
    "conveyor.router.ChangePipelinesRequest",
    // The options that follow from the stages behind a source.
    "conveyor.router.ConnectorConfig",
    // The stages that a replay skips.
    "conveyor.router.DeadLetter",
    "conveyor.router.DeadLetterCount",
    "conveyor.router.DeadLetterFilter",
    "conveyor.router.DeadLetterPolicy",
    "conveyor.router.DeadLetterStats",
    "conveyor.router.DeadLetterStatsRequest",
    "conveyor.router.DeadLetters",
    // A pipeline that leaves its shared sources.
    "conveyor.router.DisablePipelineRequest",
    "conveyor.router.DiscardDeadLettersRequest",
    "conveyor.router.DiscardResult",
    "conveyor.router.FoundDeadLetters",
    // The list of problems, here and below.
    "conveyor.router.GetClusterStatusRequest",
    "conveyor.router.GetClusterStatusResponse",
    "conveyor.router.GetDeadLetterRequest",
    // The spares of dead letters, here and below.
    "conveyor.router.KeepSparesRequest",
    "conveyor.router.KeepSparesResponse",
    "conveyor.router.KeepingBuffer",
    "conveyor.router.LetterIdList",
    "conveyor.router.LetterSpares",
    "conveyor.router.ListDeadLettersRequest",
    "conveyor.router.ListReplaysRequest",
    "conveyor.router.ListSparesRequest",
    "conveyor.router.ListedProblem",
    // Routing by the partitions of a group.
    "conveyor.router.LoadBalanceStrategy",
    // The facts that say whether a report is current.
    "conveyor.router.MirrorStatus",
    // The facts behind the state of a pipeline, here and in StageCounts.
    "conveyor.router.PipelineProgress",
    "conveyor.router.PipelineStatus",
    "conveyor.router.ProblemQuery",
    "conveyor.router.ProblemReport",
    "conveyor.router.ReplayDeadLettersRequest",
    "conveyor.router.ReplayJob",
    "conveyor.router.ReplayJobs",
    "conveyor.router.ReplayResult",
    "conveyor.router.ReplayStatus",
    "conveyor.router.SearchDeadLettersRequest",
    "conveyor.router.SourceLag",
    "conveyor.router.SpareList",
    "conveyor.router.SparePart",
    // Whether the references in `config` are resolved.
    "conveyor.router.Stage",
    "conveyor.router.StageStatus",
    "conveyor.router.WayBack",
    // The health of a replica by its own calls.
    "conveyor.sidecar.FailingReplica",
    "conveyor.sidecar.GetActivityRequest",
    "conveyor.sidecar.GetActivityResponse",
    // Whether a source still reads.
    "conveyor.sidecar.GetPendingRecordsResponse",
    // The question whether a source lies wholly in pods.
    "conveyor.sidecar.GetSourceNeedsRequest",
    "conveyor.sidecar.GetSourceNeedsResponse",
    // The role `sidecar`, here and below.
    "conveyor.sidecar.HeartbeatResponse",
    // The address under which a service of a pod has registered.
    "conveyor.sidecar.PodReplica",
    // The checksums for idempotency keys.
    "conveyor.sidecar.ReceiveRecordsRequest",
    "conveyor.sidecar.RegisterSidecarRequest",
    "conveyor.sidecar.RegisterSidecarResponse",
    // The pushes that paused pipelines reject.
    "conveyor.sidecar.RouterActivity",
    "conveyor.sidecar.RouterSources",
    "conveyor.sidecar.SidecarDataPlane",
    "conveyor.sidecar.SourceNeeds",
    "conveyor.sidecar.StageCounts",
    // The partitions that one of several nodes pulls.
    "conveyor.source.PullRequest",
    "conveyor.tail.TailRequest",
    // Samples of sidecars.
    "conveyor.tail.TailResponse",
  ]);
});

Deno.test("schema matches the specifications of the standard services", () => {
  const own = ["grpc.health", "grpc.reflection.v1", "google.rpc"]
    .flatMap((name) => ownFacts(name));
  assertEquals(own.sort(), linesOf(standardFacts).sort());
});

Deno.test("schema has the same reflection service in v1alpha and v1", () => {
  const [v1, v1alpha] = ["grpc.reflection.v1", "grpc.reflection.v1alpha"]
    .map((name) => ownFacts(name));
  assertEquals(
    v1alpha!.map((fact) => fact.replaceAll("v1alpha", "v1")),
    v1!,
  );
});

for (const name of ["any", "duration", "timestamp"]) {
  Deno.test(`schema has the same google.protobuf ${name} as protobufjs`, () => {
    const bundled = protobuf.Root.fromJSON(
      protobuf.common.get(`google/protobuf/${name}.proto`)!,
    ).resolveAll();
    const found = new Set(ownFacts());
    for (const fact of factsOf(bundled)) assert(found.has(fact), fact);
  });
}

Deno.test("schema has a comment on every service, method, message, field and enum value", () => {
  const bare = allObjects(parseContract()).flatMap((object): string[] => {
    const name = object.fullName;
    const parts: [string, string | null | undefined][] = [[
      name,
      object.comment,
    ]];
    if (object instanceof Type) parts.push(...comments(object.fieldsArray));
    if (object instanceof Service) {
      parts.push(...comments(object.methodsArray));
    }
    if (object instanceof Enum) {
      for (const value of Object.keys(object.values)) {
        parts.push([`${name}.${value}`, object.comments[value]]);
      }
    }
    return parts.filter(([, comment]) => !comment).map(([name]) => name);
  });
  assertEquals(bare, []);
});

Deno.test("schema matches the .proto files, and stores the file of each type", () => {
  const parsed = parseContract();
  assertEquals(ownFacts().sort(), factsOf(parsed).sort());
  for (const object of allObjects(parsed)) {
    const name = fullName(object);
    // Of google.protobuf, the generator has its own file.
    if (name.startsWith("google.protobuf.")) continue;
    assertEquals(schema.lookup(name)!.origin.filename, object.filename, name);
  }
  assertEquals(
    schema.lookupType("google.protobuf.Any").origin.filename,
    "google/protobuf/any.proto",
  );
});

Deno.test("schema finds nothing by a partial or a made-up name", () => {
  const record = "conveyor.common.Record";
  for (
    const name of [
      "",
      ".",
      "Record",
      "conveyor.common",
      `.${record}`,
      `${record}.Record`,
      record + ".".repeat(100_000),
    ]
  ) {
    assertEquals(schema.lookup(name), undefined);
  }
});

/** The content of the schema's packages in `scope`, in the form of wire_contract.txt. */
function ownFacts(scope?: string): string[] {
  return schema.packages.filter((name) =>
    !scope || `${name}.`.startsWith(`${scope}.`)
  )
    .flatMap((name) => schema.inside(name)).flatMap(declaredFacts);
}

function declaredFacts(object: own.Declaration): string[] {
  const name = object.fullName;
  if (object instanceof own.Type) {
    return [
      `message ${name}`,
      ...object.fields.map((field) => `field ${name} ${fieldFact(field)}`),
      ...object.nested.flatMap(declaredFacts),
    ];
  }
  if (object instanceof own.Enum) return enumFacts(name, object.values);
  const methods = (object as own.RpcService).methods.map((each) =>
    `rpc ${name} ${each.name} ${side(each.requestStream, each.request)} -> ${
      side(each.responseStream, each.response)
    }`
  );
  return [`service ${name}`, ...methods];
}

function enumFacts(name: string, values: object): string[] {
  return [
    `enum ${name}`,
    ...Object.entries(values).map(([value, number]) =>
      `value ${name} ${number} ${value}`
    ),
  ];
}

function linesOf(text: string): string[] {
  return text.split("\n").filter((line) => line !== "" && line[0] !== "#");
}

/** Everything nested in a namespace, at any depth, except packages. */
function allObjects(namespace: Namespace): ReflectionObject[] {
  return namespace.nestedArray.flatMap((object) => {
    const inner = object instanceof Namespace ? allObjects(object) : [];
    return object instanceof Type || object instanceof Service ||
        object instanceof Enum
      ? [object, ...inner]
      : inner;
  });
}

function comments(
  objects: readonly (Field | Method)[],
): [string, string | null][] {
  return objects.map(({ fullName, comment }) => [fullName, comment]);
}

/** The content of a namespace, in the form of wire_contract.txt. */
function factsOf(namespace: Namespace): string[] {
  return allObjects(namespace).flatMap((object) => {
    const name = fullName(object);
    if (object instanceof Type) {
      return [
        `message ${name}`,
        ...object.fieldsArray.map((field) => `field ${name} ${fact(field)}`),
      ];
    }
    if (object instanceof Enum) return enumFacts(name, object.values);
    const methods = (object as Service).methodsArray.map((method) =>
      `rpc ${name} ${method.name} ${
        side(method.requestStream, method.resolvedRequestType)
      } -> ${side(method.responseStream, method.resolvedResponseType)}`
    );
    return [`service ${name}`, ...methods];
  });
}

function fact(field: Field): string {
  return fieldFact({
    id: field.id,
    name: field.name,
    type: field.resolvedType ? fullName(field.resolvedType) : field.type,
    repeated: field.repeated && !field.map,
    keyType: field instanceof MapField ? field.keyType : undefined,
    oneof: field.partOf?.name,
  });
}

function fieldFact(field: Omit<own.Field, "parent" | "resolvedType">): string {
  const { id, name, keyType, oneof } = field;
  const type = keyType ? `map<${keyType}, ${field.type}>` : field.type;
  // Each optional field has its own oneof.
  const optional = oneof?.startsWith("_") ?? false;
  const label = field.repeated ? "repeated " : optional ? "optional " : "";
  const inOneof = oneof && !optional ? ` oneof ${snake(oneof)}` : "";
  return `${id} ${snake(name)} ${label}${type}${inOneof}`;
}

function side(
  stream: boolean | undefined,
  type: Type | own.Type | null,
): string {
  return `${stream ? "stream " : ""}${type ? fullName(type) : "?"}`;
}

function fullName(object: { readonly fullName: string }): string {
  return object.fullName.replace(/^\./, "");
}

function snake(camel: string): string {
  return camel.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}
