//! Finds advice for the weather of a record.
//!
//!     cargo run --bin lookup 127.0.0.1:50062

use tonic::{Request, Response, Status, transport::Server};
use weather::access::protected;
use weather::conveyor::common::Record;
use weather::conveyor::lookup::lookup_service_server::{LookupService, LookupServiceServer};
use weather::conveyor::lookup::{
    BatchLookupRequest, BatchLookupResponse, LookupResponse, LookupStatus,
};
use weather::{MESSAGE_BYTES_MAX, argument};

fn advice_for(record: &Record, key_fields: &[String]) -> Option<&'static str> {
    match record.metadata.get(key_fields.first()?)?.as_str() {
        "rain" => Some("take an umbrella"),
        "snow" => Some("wear boots"),
        _ => None,
    }
}

struct Advice;

#[tonic::async_trait]
impl LookupService for Advice {
    async fn batch_lookup(
        &self,
        request: Request<BatchLookupRequest>,
    ) -> Result<Response<BatchLookupResponse>, Status> {
        let request = request.into_inner();
        let results = request.records.into_iter().map(|record| {
            let (status, lookup_data) = match advice_for(&record, &request.key_fields) {
                Some(text) => (LookupStatus::Found, [("advice".into(), text.into())].into()),
                None => (LookupStatus::NotFound, Default::default()),
            };
            LookupResponse {
                original_id: record.id,
                status: status.into(),
                lookup_data,
                ..Default::default()
            }
        });
        Ok(Response::new(BatchLookupResponse {
            results: results.collect(),
            ..Default::default()
        }))
    }
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let address = argument(1, "the address to listen on")?.parse()?;
    let service = LookupServiceServer::new(Advice).max_decoding_message_size(MESSAGE_BYTES_MAX);
    protected(Server::builder(), address)?
        .add_service(service)
        .serve(address)
        .await?;
    Ok(())
}
