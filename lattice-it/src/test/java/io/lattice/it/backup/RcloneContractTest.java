package io.lattice.it.backup;

import java.io.IOException;
import java.nio.file.Path;

/// A second opinion on the protocol, from a server that shares no code with SeaweedFS.
class RcloneContractTest extends BucketContract {
    @Override
    S3Server start(Path directory) throws IOException {
        return S3Server.rclone(directory);
    }
}
