//! Appends each record to a file, as a line of JSON.
//!
//!     cargo run --bin sink 127.0.0.1:50063 wet.jsonl

use std::fs::{self, File};
use std::io::{self, Write};

use serde_json::json;
use tokio::{sync::Mutex, task::block_in_place};
use tonic::{Request, Response, Status, transport::Server};
use weather::access::protected;
use weather::conveyor::sink::sink_service_server::{SinkService, SinkServiceServer};
use weather::conveyor::sink::{
    RecordWriteResult, WriteBatchRequest, WriteBatchResponse, WriteStatus,
};
use weather::{MESSAGE_BYTES_MAX, argument};

struct JsonLines(Mutex<File>);

impl JsonLines {
    /// Removes half a line that a crash has left. The router sends its record again.
    fn open(path: &str) -> io::Result<Self> {
        let file = File::options().create(true).append(true).open(path)?;
        let last_break = fs::read(path)?.iter().rposition(|&byte| byte == b'\n');
        file.set_len(last_break.map_or(0, |at| at as u64 + 1))?;
        Ok(Self(Mutex::new(file)))
    }

    async fn append(&self, lines: &str) -> io::Result<()> {
        let mut file = self.0.lock().await;
        // A cancelled call stops at any `await`, so the write has none.
        block_in_place(|| {
            let length = file.metadata()?.len();
            if let Err(error) = file.write_all(lines.as_bytes()) {
                file.set_len(length)?;
                return Err(error);
            }
            // The answer acks the records at their source, so they must be on disk first.
            file.sync_data()
        })
    }
}

#[tonic::async_trait]
impl SinkService for JsonLines {
    async fn write_batch(
        &self,
        request: Request<WriteBatchRequest>,
    ) -> Result<Response<WriteBatchResponse>, Status> {
        let batch = request.into_inner().batch.unwrap_or_default();
        let mut response = WriteBatchResponse {
            batch_id: batch.batch_id,
            status: WriteStatus::Success.into(),
            results: Vec::new(),
        };
        let mut lines = String::new();
        for record in batch.records {
            let mut result = RecordWriteResult {
                record_id: record.id,
                ..Default::default()
            };
            match String::from_utf8(record.payload) {
                Ok(payload) => {
                    let line = json!({ "metadata": record.metadata, "payload": payload });
                    lines += &format!("{line}\n");
                    result.success = true;
                }
                // The result is not `retryable`, so the record becomes a dead letter at once.
                Err(error) => {
                    result.error = format!("not text: {error}");
                    response.set_status(WriteStatus::Partial);
                }
            }
            response.results.push(result);
        }
        // A full disk is no fault of the records. UNAVAILABLE makes them wait.
        self.append(&lines)
            .await
            .map_err(|error| Status::unavailable(error.to_string()))?;
        Ok(Response::new(response))
    }
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let address = argument(1, "the address to listen on")?.parse()?;
    let sink = JsonLines::open(&argument(2, "the file to write")?)?;
    let service = SinkServiceServer::new(sink).max_decoding_message_size(MESSAGE_BYTES_MAX);
    protected(Server::builder(), address)?
        .add_service(service)
        .serve(address)
        .await?;
    Ok(())
}
