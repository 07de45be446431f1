package io.lattice.gateway.methods;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.MethodDescriptor;
import io.lattice.gateway.http.EtcdServices;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MethodTableTest {
    private static Stream<MethodDescriptor<?, ?>> served() {
        return EtcdServices.DESCRIPTORS.stream().flatMap(service -> service.getMethods().stream());
    }

    @Test
    void everyMethodOfTheClientPortHasARow() {
        assertThat(served().map(MethodDescriptor::getFullMethodName))
                .containsExactlyInAnyOrderElementsOf(MethodTable.methods());
    }

    @Test
    void aMethodThatConcernsAllTenantsNeedsRoot() {
        assertThat(served().filter(MethodTrait.CLUSTER_WIDE::appliesTo))
                .isNotEmpty()
                .noneMatch(MethodTrait.ANY_USER::appliesTo)
                .noneMatch(MethodTrait.AUTHORIZES_ITSELF::appliesTo);
    }

    @Test
    void aTenantsClientMayOnlyAskTheAdminServiceForItsHistory() {
        assertThat(MethodTable.methods())
                .filteredOn(method -> method.startsWith("lattice.admin."))
                .filteredOn(method -> !MethodTrait.CLUSTER_WIDE.appliesTo(method))
                .containsExactly("lattice.admin.v1.Admin/DescribeHistory");
    }

    @Test
    void aStreamOfRequestsLastsAndIsNotTimed() {
        assertThat(served().filter(method -> !method.getType().clientSendsOneMessage()))
                .isNotEmpty()
                .allMatch(MethodTrait.LASTING::appliesTo)
                .allMatch(MethodTrait.UNTIMED::appliesTo);
    }

    @Test
    void aWriteIsAlwaysAuditedAndNeverRepeated() {
        assertThat(
                        served().filter(method ->
                                MethodTrait.STORES.appliesTo(method)
                                        || MethodTrait.KEY_WRITE.appliesTo(method)))
                .isNotEmpty()
                .noneMatch(MethodTrait.AUDITED_AS_READ::appliesTo)
                .noneMatch(MethodTrait.REPEATABLE::appliesTo);
    }
}
