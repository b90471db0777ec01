//! Keeps the wet days, and adds their temperature in Fahrenheit.
//! If it gets the address of a router too, it registers there as "wet".
//!
//!     cargo run --bin transform 127.0.0.1:50061 [127.0.0.1:50051]

use anyhow::Context;
use serde_json::Value;
use tonic::service::InterceptorLayer;
use tonic::transport::{Endpoint, Server};
use tonic::{Request, Response, Status};
use weather::access::{needs_tls, protected, router_with_tls};
use weather::conveyor::common::{Record, ServiceIdentity, ServiceType};
use weather::conveyor::transform::transform_service_server::{
    TransformService, TransformServiceServer,
};
use weather::conveyor::transform::{
    ProcessBatchRequest, ProcessBatchResponse, TransformResult, TransformStatus,
};
use weather::registration::{own_call, stay_registered};
use weather::{MESSAGE_BYTES_MAX, argument};

const NAME: &str = "wet";

/// Returns `None` for a dry day. The changed record keeps its id, its key and its cells.
fn change(mut record: Record) -> anyhow::Result<Option<Record>> {
    let mut day: Value = serde_json::from_slice(&record.payload)?;
    let precipitation = day["precipitation"].as_f64().context("no precipitation")?;
    let celsius = day["temp_max"].as_f64().context("no temp_max")?;
    let weather = day["weather"].as_str().context("no weather")?;
    record.metadata.insert("weather".into(), weather.into());
    day["fahrenheit"] = (celsius * 9.0 / 5.0 + 32.0).into();
    record.payload = serde_json::to_vec(&day)?;
    Ok((precipitation > 0.0).then_some(record))
}

fn result_of(record: Record) -> TransformResult {
    let mut result = TransformResult {
        original_id: record.id.clone(),
        ..Default::default()
    };
    match change(record) {
        Ok(Some(changed)) => {
            result.set_status(TransformStatus::Success);
            result.output_records.push(changed);
        }
        Ok(None) => result.set_status(TransformStatus::Filtered),
        Err(error) => {
            result.set_status(TransformStatus::Error);
            result.error_message = format!("not a day: {error}");
            // No retry can help, so the record becomes a dead letter at once.
            result.record_at_fault = true;
        }
    }
    result
}

struct WetDays;

#[tonic::async_trait]
impl TransformService for WetDays {
    async fn process_batch(
        &self,
        request: Request<ProcessBatchRequest>,
    ) -> Result<Response<ProcessBatchResponse>, Status> {
        let batch = request.into_inner().input_batch.unwrap_or_default();
        Ok(Response::new(ProcessBatchResponse {
            batch_id: batch.batch_id,
            results: batch.records.into_iter().map(result_of).collect(),
        }))
    }
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let address = argument(1, "the address to listen on")?.parse()?;
    if let Some(router) = std::env::args().nth(2) {
        let router = if needs_tls(address) {
            router_with_tls(&router)?
        } else {
            Endpoint::from_shared(format!("http://{router}"))?
        };
        let identity = ServiceIdentity {
            service_id: format!("wet-{address}"),
            service_type: ServiceType::Transform.into(),
            name: NAME.into(),
            ..Default::default()
        };
        tokio::spawn(stay_registered(router, identity, address));
    }
    let service = TransformServiceServer::new(WetDays).max_decoding_message_size(MESSAGE_BYTES_MAX);
    protected(Server::builder(), address)?
        .layer(InterceptorLayer::new(|request| own_call(NAME, request)))
        .add_service(service)
        .serve(address)
        .await?;
    Ok(())
}
