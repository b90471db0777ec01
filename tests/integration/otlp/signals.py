"""Exports all three signals with OpenTelemetry's SDK. Each argument is EXPORTER=PORT, as in "proto_http=4318"."""
import os
import sys
import time
from importlib.metadata import entry_points

from opentelemetry.sdk._logs import LoggerProvider
from opentelemetry.sdk._logs.export import InMemoryLogRecordExporter, SimpleLogRecordProcessor
from opentelemetry.sdk.metrics import MeterProvider
from opentelemetry.sdk.metrics.export import InMemoryMetricReader
from opentelemetry.sdk.metrics.view import ExponentialBucketHistogramAggregation, View
from opentelemetry.sdk.resources import Resource
from opentelemetry.sdk.trace import TracerProvider

end = time.monotonic() + 120


def export(signal, name, data):
    """Repeats the export, because the SDK gives up after a few attempts."""
    exporter = entry_points(group=f"opentelemetry_{signal}_exporter")[f"otlp_{name}"].load()()
    while exporter.export(data).name != "SUCCESS":
        assert time.monotonic() < end


for name, port in (target.split("=") for target in sys.argv[1:]):
    os.environ["OTEL_EXPORTER_OTLP_ENDPOINT"] = f"http://127.0.0.1:{port}"
    os.environ["OTEL_EXPORTER_OTLP_COMPRESSION"] = "gzip"
    os.environ["OTEL_EXPORTER_OTLP_TIMEOUT"] = "100"
    resource = Resource.create({"service.name": name})

    logs = InMemoryLogRecordExporter()
    loggers = LoggerProvider(resource)
    loggers.add_log_record_processor(SimpleLogRecordProcessor(logs))
    with TracerProvider(resource=resource).get_tracer("cart").start_as_current_span("pay") as span:
        attributes = {"id": 2**53 + 1, "raw": b"\x00\xff"}
        loggers.get_logger("cart").emit(timestamp=1767225600123456789, body="paid", attributes=attributes)

    reader = InMemoryMetricReader()
    view = View(instrument_name="size", aggregation=ExponentialBucketHistogramAggregation())
    meter = MeterProvider([reader], resource, views=[view]).get_meter("cart")
    meter.create_counter("orders").add(2**53 + 1)
    meter.create_gauge("queue").set(0.5)
    delay = meter.create_histogram("delay")
    delay.record(5)
    delay.record(70)
    meter.create_histogram("size").record(3)

    export("traces", name, [span])
    export("logs", name, logs.get_finished_logs())
    export("metrics", name, reader.get_metrics_data())
