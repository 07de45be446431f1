package io.lattice.server.backup.objects;

import java.io.IOException;
import java.util.Map;

final class S3Store {
    private S3Store() {}

    static ObjectStore open(
            Location.Bucket bucket, S3Options options, Map<String, String> environment)
            throws IOException {
        throw new IOException(bucket + ": this build has no S3 client");
    }
}
