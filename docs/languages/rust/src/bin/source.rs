//! Serves the lines of a file. The number of a line is its sequence number.
//!
//!     cargo run --bin source 127.0.0.1:50060 days.jsonl

use std::io::{BufRead, BufReader};
use std::{fs::File, mem};

use tokio::{sync::mpsc, task::spawn_blocking};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Request, Response, Status, codegen::BoxStream, transport::Server};
use weather::access::protected;
use weather::argument;
use weather::conveyor::common::{Record, RecordBatch, RecordId};
use weather::conveyor::source::PullRequest;
use weather::conveyor::source::source_service_server::{SourceService, SourceServiceServer};

const BATCH_RECORDS_MAX: usize = 100;
/// A batch must fit into a message, so long lines end it early.
const BATCH_BYTES_MAX: usize = 1 << 20;

type Batches = mpsc::Sender<Result<RecordBatch, Status>>;

fn send_lines(path: &str, request: &PullRequest, batches: &Batches) -> anyhow::Result<()> {
    // The router stores the position, and says where to go on.
    let position = request.start.iter().find(|at| at.partition == 0);
    let start = position.map_or(0, |at| at.next_sequence);
    let size = match request.max_batch_records {
        0 => BATCH_RECORDS_MAX,
        asked => BATCH_RECORDS_MAX.min(asked as usize),
    };
    let mut batch = RecordBatch::default();
    let mut batch_bytes = 0;
    for (number, line) in (1..).zip(BufReader::new(File::open(path)?).split(b'\n')) {
        let payload = line?;
        if number < start {
            continue;
        }
        let is_full = batch.records.len() == size || batch_bytes + payload.len() > BATCH_BYTES_MAX;
        if is_full && !batch.records.is_empty() {
            batches.blocking_send(Ok(mem::take(&mut batch)))?;
            batch_bytes = 0;
        }
        batch_bytes += payload.len();
        let id = RecordId {
            source_id: request.source_id.clone(),
            sequence_number: number,
            ..Default::default()
        };
        batch.records.push(Record {
            id: Some(id),
            payload,
            ..Default::default()
        });
    }
    if !batch.records.is_empty() {
        batches.blocking_send(Ok(batch))?;
    }
    Ok(())
}

struct Lines {
    path: String,
}

#[tonic::async_trait]
impl SourceService for Lines {
    async fn pull_records(
        &self,
        request: Request<PullRequest>,
    ) -> Result<Response<BoxStream<RecordBatch>>, Status> {
        let path = self.path.clone();
        // The channel is short, so the file is read only as fast as the router takes it.
        let (batches, receiver) = mpsc::channel(1);
        spawn_blocking(move || {
            if let Err(error) = send_lines(&path, request.get_ref(), &batches) {
                // This fails only if the router has ended the call.
                let _ = batches.blocking_send(Err(Status::internal(format!("{path}: {error}"))));
            }
        });
        Ok(Response::new(Box::pin(ReceiverStream::new(receiver))))
    }
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let address = argument(1, "the address to listen on")?.parse()?;
    let path = argument(2, "the file to read")?;
    let service = SourceServiceServer::new(Lines { path });
    protected(Server::builder(), address)?
        .add_service(service)
        .serve(address)
        .await?;
    Ok(())
}
