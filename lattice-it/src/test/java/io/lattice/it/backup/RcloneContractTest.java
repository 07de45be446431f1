package io.lattice.it.backup;

import io.lattice.it.Needs;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

/// A second opinion on the protocol, from a server that shares no code with SeaweedFS.
@Tag(Needs.S3)
@Tag("faults")
class RcloneContractTest extends BucketContract {
    @Override
    S3Server start(Path directory) throws IOException {
        return S3Server.rclone(directory);
    }
}
