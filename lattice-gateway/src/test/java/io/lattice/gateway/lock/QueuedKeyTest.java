package io.lattice.gateway.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class QueuedKeyTest {
    private static int removalsAfter(RuntimeException failure) {
        AtomicInteger removals = new AtomicInteger();
        var key = new QueuedKey(ByteString.copyFromUtf8("door/1"), null, removals::incrementAndGet);

        assertThatThrownBy(() ->
                        key.removedOnFailure(() -> {
                            throw failure;
                        }))
                .isSameAs(failure);
        return removals.get();
    }

    @Test
    void aCallThatFailsInTheStoreRemovesItsKey() {
        assertThat(removalsAfter(new StoreUnavailableException("a snapshot is being installed")))
                .isOne();
    }

    @Test
    void aFencedCallKeepsItsKey() {
        assertThat(removalsAfter(new RefusalException(Refusal.FENCED))).isZero();
        assertThat(removalsAfter(ErrorMapper.status(Refusal.FENCED).asRuntimeException())).isZero();
    }
}
