//! Opens streams of a router. It awaits each call, and only then sends.

use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use weather::conveyor::common::{Record, RecordBatch, RecordId};
use weather::conveyor::registry::{
    HeartbeatRequest, service_registry_client::ServiceRegistryClient,
};
use weather::conveyor::source::{
    PushRequest, push_request, push_response, source_router_client::SourceRouterClient,
};

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let url = weather::argument(1, "the URL of a router")?;

    let mut registry = ServiceRegistryClient::connect(url.clone()).await?;
    let (beats, stream) = mpsc::channel(1);
    let mut answers = registry.heartbeat(ReceiverStream::new(stream)).await?;
    beats
        .send(HeartbeatRequest {
            service_id: "unknown".into(),
            ..Default::default()
        })
        .await?;
    assert!(!answers.get_mut().message().await?.unwrap().acknowledged);

    let mut router = SourceRouterClient::connect(url).await?;
    let (batches, stream) = mpsc::channel(1);
    let mut answers = router.push_records(ReceiverStream::new(stream)).await?;
    let id = RecordId {
        source_id: "numbers".into(),
        sequence_number: 1,
        ..Default::default()
    };
    let record = Record {
        id: Some(id),
        payload: "7".into(),
        ..Default::default()
    };
    let batch = RecordBatch {
        batch_id: "1".into(),
        records: vec![record],
        ..Default::default()
    };
    batches
        .send(PushRequest {
            msg: Some(push_request::Msg::Batch(batch)),
            ..Default::default()
        })
        .await?;
    while let Some(answer) = answers.get_mut().message().await? {
        if let Some(push_response::Msg::Ack(_)) = answer.msg {
            break;
        }
    }
    Ok(())
}
