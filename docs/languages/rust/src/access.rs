//! Protects a service. Beyond loopback, ./access must be the folder access/services.

use std::net::SocketAddr;

use anyhow::{Context, Result};
use tonic::metadata::AsciiMetadataValue;
use tonic::transport::{Certificate, ClientTlsConfig, Endpoint, Identity, Server, ServerTlsConfig};

pub fn needs_tls(address: SocketAddr) -> bool {
    !address.ip().is_loopback()
}

pub fn protected(server: Server, address: SocketAddr) -> Result<Server> {
    if !needs_tls(address) {
        return Ok(server);
    }
    let tls = ServerTlsConfig::new()
        .identity(Identity::from_pem(read("cert.pem")?, read("key.pem")?))
        // Routers, sidecars and the operator have a client's certificate of this authority.
        .client_ca_root(Certificate::from_pem(read("ca.pem")?));
    Ok(server.tls_config(tls)?)
}

/// The router at `host:port`. Its certificate has a fixed name.
pub fn router_with_tls(router: &str) -> Result<Endpoint> {
    let tls = ClientTlsConfig::new()
        .ca_certificate(Certificate::from_pem(read("ca.pem")?))
        .domain_name("conveyor");
    Ok(Endpoint::from_shared(format!("https://{router}"))?.tls_config(tls)?)
}

/// The header `authorization` for calls to the router.
pub fn bearer() -> Result<AsciiMetadataValue> {
    Ok(format!("Bearer {}", read("token")?.trim()).parse()?)
}

fn read(name: &str) -> Result<String> {
    let path = format!("access/{name}");
    std::fs::read_to_string(&path).context(path)
}
