package io.lattice.gateway.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.stub.ServerCallStreamObserver;
import io.lattice.gateway.admission.Limit;
import io.lattice.gateway.admission.TestPools;
import io.lattice.gateway.rpc.Reply;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PasswordsTest {
    @Test
    void aPasswordFitsItsHashOnly() {
        try (Passwords passwords = new Passwords(4, TestPools.of(Limit.PASSWORD_HASHES, 10))) {
            String hash = passwords.hash("sécret");

            assertThat(hash)
                    .startsWith("$2a$04$")
                    .hasSize(60)
                    .isNotEqualTo(passwords.hash("sécret"));
            assertThat(Passwords.fits("sécret", hash)).isTrue();
            assertThat(Passwords.fits("secret", hash)).isFalse();
            assertThat(Passwords.fits("", hash)).isFalse();
            assertThat(Passwords.fits("", passwords.hash(""))).isTrue();
            assertThat(Passwords.fits("", "")).isFalse();
        }
    }

    /// From the tests of Go's package, with which etcd hashes.
    @Test
    void hashesOfEtcdAreTaken() {
        assertThat(
                        Passwords.fits(
                                "allmine",
                                "$2a$10$XajjQvNhvvRt5GSeFk1xFeyqRrsxkhBkUiQeg0dt.wU1qD4aFDcga"))
                .isTrue();
    }

    /// Who gives up and tries again would keep all others waiting.
    @Test
    void nothingIsHashedForClientsThatHaveGone() throws Exception {
        Queue<String> hashed = new ConcurrentLinkedQueue<>();
        CountDownLatch done = new CountDownLatch(1);
        try (Passwords passwords = new Passwords(4, TestPools.of(Limit.PASSWORD_HASHES, 10))) {
            passwords.run(1, new Reply<>(new Client(true)), () -> hashed.add("gone"));
            passwords.run(
                    1,
                    new Reply<>(new Client(false)),
                    () -> {
                        hashed.add("waiting");
                        done.countDown();
                    });

            assertThat(done.await(30, TimeUnit.SECONDS)).isTrue();
        }
        assertThat(hashed).containsExactly("waiting");
    }

    private static final class Client extends ServerCallStreamObserver<Void> {
        private final boolean gone;

        Client(boolean gone) {
            this.gone = gone;
        }

        @Override
        public boolean isCancelled() {
            return gone;
        }

        @Override
        public void setOnCancelHandler(Runnable handler) {}

        @Override
        public void setCompression(String compression) {}

        @Override
        public boolean isReady() {
            return false;
        }

        @Override
        public void setOnReadyHandler(Runnable handler) {}

        @Override
        public void request(int count) {}

        @Override
        public void setMessageCompression(boolean enable) {}

        @Override
        public void disableAutoInboundFlowControl() {}

        @Override
        public void onNext(Void answer) {}

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {}
    }
}
