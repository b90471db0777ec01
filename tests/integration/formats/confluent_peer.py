"""Confluent's client on the other side of a topic, and fastavro on the other side of a file.

The arguments are a command, the broker, the registry, and the folder of the schemas.
"""
import datetime, decimal, glob, json, subprocess, sys, tempfile

import fastavro
from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import SerializationContext
from google.protobuf import descriptor_pb2, message_factory

command, broker, url, folder, *rest = sys.argv[1:]
registry = SchemaRegistryClient({"url": url})
decimal.getcontext().prec = 60
utc = datetime.timezone.utc
words = 'é 語 😀 "\\\0\n'


def text_of(name):
    return open(f"{folder}/{name}").read()


def avro_schema(version):
    """The enum is a reference to another subject. The second version has one more field."""
    schema = json.loads(text_of("order.avsc"))
    kind = next(field for field in schema["fields"] if field["name"] == "kind")
    registry.register_schema("kind", Schema(json.dumps(dict(kind["type"], namespace="shop")), "AVRO"))
    kind["type"] = "shop.Kind"
    if version == 2:
        schema["fields"].append(dict(name="more", type="int", default=0))
    return Schema(json.dumps(schema), "AVRO", [SchemaReference("shop.Kind", "kind", 1)])


def proto_class(version):
    with tempfile.NamedTemporaryFile() as out:
        subprocess.run(["protoc", f"-I{folder}", "--include_imports", f"-o{out.name}", "order.proto"], check=True)
        files = descriptor_pb2.FileDescriptorSet.FromString(out.read()).file
    if version == 2:
        files[-1].message_type[1].nested_type[0].field.add(name="more", number=20, type=5, label=1)
    shop = message_factory.GetMessages(files)["shop.Shop"]
    return message_factory.GetMessageClass(shop.DESCRIPTOR.nested_types[0])


def json_schema(version):
    schema = json.loads(text_of("order.json"))
    if version == 2:
        schema["properties"]["more"] = {"type": "integer"}
    return json.dumps(schema)


def orders(kind, version):
    """The values of tests/fixtures/formats/schema_samples.ts."""
    more = {"more": 2} if version == 2 else {}
    if kind == "json":
        return [dict(id=2**63 - 1, money=1.1, note=words, **more), dict(id=0, note=None, **more)]
    if kind == "protobuf":
        order = proto_class(version)
        at = dict(seconds=1767225600, nanos=123456000)
        return [
            order(order_id=-2**63, big=2**64 - 1, at=at, raw=b"\0\xff", note=words, kind=1, sizes=[-1, 2**31 - 1],
                  tags={-1: 0.1}, place=dict(city="Köln"), card=-2**53 - 1, **more),
            order(note="", cash=False, **more),
        ]
    return [
        dict(id=2**63 - 1, money=decimal.Decimal("-1234567890123456789012345678.0123456789"),
             at=datetime.datetime(2026, 1, 1, 0, 0, 0, 123456, utc), day=datetime.date(2024, 2, 29), raw=b"\0\xff",
             note=words, kind="PAID", sizes=[0.10000000149011612, float("-inf")],
             tags=dict(a=None, b=True, c=0.1 + 0.2), next=None, **more),
        dict(id=-2**63, money=decimal.Decimal("1e-10"), at=datetime.datetime(1969, 12, 31, 23, 59, 59, 999999, utc),
             day=datetime.date(1, 1, 1), raw=b"", note=None, kind="NEW", sizes=[], tags={}, next=None, **more),
    ]


def messages_of(topic, count):
    consumer = Consumer({"bootstrap.servers": broker, "group.id": "peer", "enable.auto.commit": False})
    consumer.assign([TopicPartition(topic, 0, 0)])
    messages = consumer.consume(count, 120)
    assert len(messages) == count, f"{topic} has {len(messages)} messages"
    return messages


def write():
    """Writes both orders with each version to the topics `in-KIND`."""
    producer = Producer({"bootstrap.servers": broker})
    keys = AvroSerializer(registry, '"string"')
    for kind in ["avro", "protobuf", "json"]:
        topic = f"in-{kind}"
        for version in [1, 2]:
            values = orders(kind, version)
            serializer = (AvroSerializer(registry, avro_schema(version)) if kind == "avro"
                          else JSONSerializer(json_schema(version), registry) if kind == "json"
                          else ProtobufSerializer(type(values[0]), registry))
            for value in values:
                producer.produce(topic, key=keys(f"k{version}", SerializationContext(topic, "key")),
                                 value=serializer(value, SerializationContext(topic, "value")))
    producer.flush()


def read():
    """Expects the same in the topics `out-KIND`."""
    for kind in ["avro", "protobuf", "json"]:
        topic = f"out-{kind}"
        wanted = [(version, value) for version in [1, 2] for value in orders(kind, version)]
        for message, (version, value) in zip(messages_of(topic, 4), wanted):
            # With a registry, this client needs each Protobuf schema as a descriptor, which Apicurio cannot make.
            deserializer = (AvroDeserializer(registry) if kind == "avro"
                            else JSONDeserializer(None, schema_registry_client=registry) if kind == "json"
                            else ProtobufDeserializer(type(value)))
            found = deserializer(message.value(), SerializationContext(topic, "value"))
            assert found == value, f"{found} is not {value}"
            assert AvroDeserializer(registry)(message.key(), SerializationContext(topic, "key")) == f"k{version}"
            subject = registry.get_version(f"{topic}-value", version)
            assert int.from_bytes(message.value()[1:5], "big") == subject.schema_id


def show():
    """Prints the keys and values of an Avro topic."""
    topic, count = rest
    decode = AvroDeserializer(registry)
    for message in messages_of(topic, int(count)):
        parts = [decode(getattr(message, part)(), SerializationContext(topic, part)) for part in ["key", "value"]]
        print(json.dumps(parts, default=str))


def write_files():
    for codec in ["null", "deflate", "snappy", "zstandard"]:
        with open(f"{rest[0]}/{codec}.avro", "wb") as file:
            fastavro.writer(file, json.loads(text_of("order.avsc")), orders("avro", 1) * 500, codec=codec)


def read_files():
    found = [row for name in sorted(glob.glob(f"{rest[0]}/*.avro")) for row in fastavro.reader(open(name, "rb"))]
    assert found == orders("avro", 1) * 2000, f"{len(found)} rows differ"


globals()[command]()
