package io.lattice.gateway.auth;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.authpb.Permission;
import io.lattice.proto.authpb.Role;
import io.lattice.proto.authpb.User;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.SnapshotRequest;
import io.lattice.proto.etcdserverpb.WatchRequest;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.auth.Requester;
import io.lattice.statemachine.txn.Caller;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.util.List;
import org.junit.jupiter.api.Test;

class StreamAccessTest {
    private static final RangeRequest READ =
            RangeRequest.newBuilder().setKey(copyFromUtf8("k")).build();

    private static final Caller CERTIFICATE =
            new Caller() {
                @Override
                public Requester in(AuthState auth) {
                    return new Requester("app", auth.revision());
                }

                @Override
                public boolean isCertified() {
                    return true;
                }
            };

    private AuthState auth =
            AuthState.EMPTY
                    .with(role("first", Permission.Type.READ))
                    .with(role("second", Permission.Type.READ))
                    .with(user("secret", "first", "second"))
                    .enable();
    private boolean expired;

    private final Caller token =
            state -> {
                if (expired) {
                    throw new RefusalException(Refusal.INVALID_TOKEN);
                }
                return new Requester("app", state.revision());
            };

    private static Role role(String name, Permission.Type type) {
        return Role.newBuilder()
                .setName(copyFromUtf8(name))
                .addKeyPermission(Permission.newBuilder().setPermType(type).setKey(READ.getKey()))
                .build();
    }

    private static User user(String password, String... roles) {
        return User.newBuilder()
                .setName(copyFromUtf8("app"))
                .setPassword(copyFromUtf8(password))
                .addAllRoles(List.of(roles))
                .build();
    }

    private StreamAccess open(Caller caller, Object request) {
        StreamAccess access = new StreamAccess(() -> auth, caller);
        access.serve(request);
        return access;
    }

    private boolean goesOnAfter(AuthState changed, StreamAccess access) {
        auth = changed;
        return access.denial() == null;
    }

    @Test
    void aStreamOutlastsItsTokenAndGoesOnWhileAnyRoleLetsItRead() {
        StreamAccess read = open(token, READ);
        expired = true;

        assertThat(goesOnAfter(auth.with(role("first", Permission.Type.READWRITE)), read)).isTrue();
        assertThat(goesOnAfter(auth.withoutRole("second"), read)).isTrue();
        assertThat(goesOnAfter(auth.with(role("first", Permission.Type.WRITE)), read)).isFalse();
    }

    @Test
    void aSnapshotEndsWithTheRootRole() {
        auth = auth.with(user("secret", "first", AuthState.ROOT));
        StreamAccess snapshot = open(token, SnapshotRequest.getDefaultInstance());

        assertThat(goesOnAfter(auth.withoutRole("first"), snapshot)).isTrue();
        assertThat(goesOnAfter(auth.with(user("secret", "second")), snapshot)).isFalse();
    }

    @Test
    void aNewPasswordEndsOnlyTheStreamsOfTokensEvenIfAuthenticationWasOffMeanwhile() {
        StreamAccess byToken = open(token, READ);
        StreamAccess byCertificate = open(CERTIFICATE, READ);

        assertThat(goesOnAfter(auth.disable().with(user("other", "first")), byToken)).isTrue();
        assertThat(goesOnAfter(auth.enable(), byToken)).isFalse();
        assertThat(byCertificate.denial()).isNull();
    }

    @Test
    void enablingAuthenticationKeepsOnlyTheStreamsOfKnownUsers() {
        auth = auth.disable();
        WatchRequest watch = WatchRequest.getDefaultInstance();
        StreamAccess known = open(CERTIFICATE, watch);
        StreamAccess anonymous = open(Caller.UNKNOWN, watch);
        StreamAccess outdated = open(state -> new Requester("app", state.revision() - 1), watch);

        assertThat(goesOnAfter(auth.enable(), known)).isTrue();
        assertThat(anonymous.denial()).isNotNull();
        assertThat(outdated.denial()).isNotNull();
    }
}
