import io.grpc.TlsServerCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;

/** Opens the port of a service. Beyond loopback, ./access must be the folder access/services. */
final class Access {
  static NettyServerBuilder serverAt(String hostAndPort) throws IOException {
    var uri = URI.create("//" + hostAndPort);
    var address = new InetSocketAddress(uri.getHost(), uri.getPort());
    if (address.getAddress().isLoopbackAddress()) return NettyServerBuilder.forAddress(address);
    var credentials =
        TlsServerCredentials.newBuilder()
            .keyManager(new File("access/cert.pem"), new File("access/key.pem"))
            // Routers, sidecars and the operator have a client's certificate of this authority.
            .trustManager(new File("access/ca.pem"))
            .clientAuth(TlsServerCredentials.ClientAuth.REQUIRE)
            .build();
    return NettyServerBuilder.forAddress(address, credentials);
  }
}
