"""Exports with OpenTelemetry's SDK: ADDRESS, then "metrics" or the names of spans."""
import sys

from grpc import Compression
from opentelemetry.exporter.otlp.proto.grpc.metric_exporter import OTLPMetricExporter
from opentelemetry.exporter.otlp.proto.grpc.trace_exporter import OTLPSpanExporter
from opentelemetry.sdk.metrics import MeterProvider
from opentelemetry.sdk.metrics.export import InMemoryMetricReader
from opentelemetry.sdk.trace import TracerProvider

address, *names = sys.argv[1:]
options = {"endpoint": address, "insecure": True, "compression": Compression.Gzip, "timeout": 60}
if names == ["metrics"]:
    reader = InMemoryMetricReader()
    meter = MeterProvider([reader]).get_meter("test")
    orders = meter.create_counter("orders")
    orders.add(1, {"shop": "a"})
    orders.add(1, {"shop": "b"})
    meter.create_histogram("delay").record(5)
    result = OTLPMetricExporter(**options).export(reader.get_metrics_data())
else:
    spans = [TracerProvider().get_tracer("test").start_span(name) for name in names]
    for span in spans:
        span.end()
    result = OTLPSpanExporter(**options).export(spans)
print(result.name)
