package io.lattice.statemachine.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.lattice.proto.command.Command;
import io.lattice.proto.inspect.BrowseRequest;
import io.lattice.proto.inspect.BrowseResponse;
import io.lattice.proto.inspect.ChangesRequest;
import io.lattice.proto.inspect.HistoryRequest;
import io.lattice.proto.inspect.HistoryResponse;
import io.lattice.proto.inspect.KeyUsage;
import io.lattice.proto.inspect.PrefixUsage;
import io.lattice.proto.inspect.SearchRequest;
import io.lattice.proto.inspect.SearchResponse;
import io.lattice.proto.inspect.TreeEntry;
import io.lattice.proto.inspect.UsageRequest;
import io.lattice.proto.inspect.UsageResponse;
import io.lattice.statemachine.Seeds;
import io.lattice.statemachine.apply.ModelRequests;
import io.lattice.statemachine.apply.ReferenceKeyspace;
import io.lattice.statemachine.apply.StoreDriver;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.SweepLimits;
import io.lattice.statemachine.txn.Caller;
import io.lattice.statemachine.txn.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Random;
import java.util.function.BiFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Random histories with binary keys, compactions and unfinished sweeps. Pages end at random, and the store goes on between
/// them. [Seeds] has how to play one again.
final @Tag(Seeds.MODEL) class InspectModelTest {
    private static final int STEPS = 120;
    private static final int KEYSPACE = 1;
    private static final List<ByteString> NAMES =
            Stream.of(
                            "", "61", "6100", "610000", "6100ff", "6162", "62", "00", "ff", "ffff",
                            "7a007a")
                    .map(ByteString::fromHex)
                    .toList();

    @TempDir Path root;

    private final ReferenceKeyspace reference = new ReferenceKeyspace();
    private Random random;
    private ModelRequests requests;
    private StoreDriver driver;

    static LongStream seeds() {
        return Seeds.ofModel(12);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void thePagesAddUpToTheReference(long seed) throws IOException {
        random = new Random(seed);
        requests = new ModelRequests(random);
        try (StoreDriver store =
                StoreDriver.create(
                        root,
                        new SweepLimits(1 + random.nextInt(4), 1 + random.nextInt(2), 1 << 20))) {
            driver = store;
            for (int step = 0; step < STEPS; step++) {
                write(true);
                driver.apply(requests.command(KEYSPACE + 1, 1));
                write(true);
                check();
                driver.disturb(random, 80);
            }
        }
    }

    private void write(boolean mayCompact) {
        Command command = requests.command(KEYSPACE, reference.revision());
        if ((mayCompact || !command.hasCompact())
                && driver.apply(command) instanceof Outcome.Applied) {
            var _ =
                    switch (command.getOperationCase()) {
                        case PUT -> reference.put(command.getPut());
                        case DELETE_RANGE -> reference.delete(command.getDeleteRange());
                        case TXN -> reference.txn(command.getTxn());
                        default -> reference.compact(command.getCompact());
                    };
        }
    }

    private void check() {
        ReferenceInspection model =
                new ReferenceInspection(
                        reference,
                        NAMES.get(random.nextInt(random.nextBoolean() ? 2 : NAMES.size())),
                        new byte[] {0, 'b', -1}[random.nextInt(3)]);
        checkTree(model, someRevision(model));
        checkSearch(model, someRevision(model));
        checkDeleted(model, someRevision(model));
        checkUsage(model, random.nextInt(3));
        checkHistory(model, NAMES.get(1 + random.nextInt(NAMES.size() - 1)), someRevision(model));
        checkChanges(model, random.nextLong(reference.revision() + 1), someRevision(model));
    }

    private long someRevision(ReferenceInspection model) {
        return random.nextBoolean()
                ? reference.revision()
                : random.nextLong(model.oldest(), reference.revision() + 1);
    }

    /// Reads all pages of a request.
    @SuppressWarnings("unchecked") // A message's builder builds that message.
    private <Q extends Message, A extends Message> List<A> pages(
            Q first, BiFunction<InspectedView, Q, A> reader) {
        List<A> pages = new ArrayList<>();
        Q request = first;
        while (true) {
            A page;
            try (ReadView view = driver.store().view()) {
                // A late page of the tree gives up counting.
                boolean hurried = !(first instanceof BrowseRequest);
                // How often a page asks depends on a background count, and must not change the
                // history.
                Random clock = new Random(random.nextLong());
                PageBudget budget =
                        new PageBudget(random.nextInt(4), () -> hurried && clock.nextInt(6) == 0);
                page =
                        reader.apply(
                                new InspectedView(view, KEYSPACE, Caller.UNKNOWN, budget), request);
            }
            pages.add(page);
            FieldDescriptor next = page.getDescriptorForType().findFieldByName("next");
            if (!page.hasField(next)) {
                return pages;
            }
            request =
                    (Q)
                            request.toBuilder()
                                    .setField(
                                            request.getDescriptorForType().findFieldByName("from"),
                                            page.getField(next))
                                    .build();
            switch (random.nextInt(30)) {
                case 0 -> write(false);
                case 1, 2 -> driver.step();
                default -> {}
            }
        }
    }

    private static ByteString separator(ReferenceInspection model) {
        return ByteString.copyFrom(new byte[] {model.separator()});
    }

    private void checkTree(ReferenceInspection model, long revision) {
        BrowseRequest request =
                BrowseRequest.newBuilder()
                        .setPrefix(model.prefix())
                        .setSeparator(separator(model))
                        .setRevision(revision)
                        .build();
        List<BrowseResponse> pages = pages(request, TreePage::read);
        assertThat(pages)
                .flatMap(BrowseResponse::getEntriesList)
                .as("%s", request)
                .isEqualTo(model.tree(revision));
        assertThat(pages.getFirst().getTotal().getKeys()).isEqualTo(model.keys(revision).size());
    }

    private void checkSearch(ReferenceInspection model, long revision) {
        SearchRequest request =
                SearchRequest.newBuilder()
                        .setPrefix(model.prefix())
                        .setText(ByteString.copyFromUtf8("B"))
                        .setRevision(revision)
                        .build();
        assertThat(pages(request, SearchPage::read))
                .flatMap(SearchResponse::getEntriesList)
                .as("%s", request)
                .isEqualTo(model.withLetterB(revision));
    }

    private void checkDeleted(ReferenceInspection model, long revision) {
        SearchRequest request =
                SearchRequest.newBuilder()
                        .setPrefix(model.prefix())
                        .setDeleted(true)
                        .setRevision(revision)
                        .build();
        assertThat(pages(request, SearchPage::read))
                .flatMap(SearchResponse::getEntriesList)
                .map(TreeEntry::getKey)
                .as("%s", request)
                .hasSameElementsAs(model.deleted(revision));
    }

    private void checkUsage(ReferenceInspection model, int depth) {
        long revision = reference.revision();
        UsageRequest request =
                UsageRequest.newBuilder()
                        .setPrefix(model.prefix())
                        .setSeparator(separator(model))
                        .setDepth(depth)
                        .build();
        List<UsageResponse> pages = pages(request, UsagePage::read);
        Collection<PrefixUsage> expected = model.usage(revision, depth);
        assertThat(
                        ReferenceInspection.sums(
                                pages.stream()
                                        .flatMap(page -> page.getPrefixesList().stream())
                                        .toList()))
                .as("%s", request)
                .isEqualTo(expected);
        // There are fewer keys than these lists may hold.
        assertThat(pages.stream().flatMap(page -> page.getLargestList().stream()))
                .containsExactlyInAnyOrderElementsOf(
                        model.keys(revision).stream()
                                .map(kv ->
                                        KeyUsage.newBuilder()
                                                .setKey(kv.getKey())
                                                .setAmount(ReferenceInspection.bytes(kv))
                                                .build())
                                .toList());
        assertThat(
                        pages.stream()
                                .flatMap(page -> page.getMostChangedList().stream())
                                .mapToLong(KeyUsage::getAmount)
                                .sum())
                .isEqualTo(expected.stream().mapToLong(PrefixUsage::getChanges).sum());
    }

    private void checkHistory(ReferenceInspection model, ByteString key, long revision) {
        HistoryRequest request =
                HistoryRequest.newBuilder().setKey(key).setRevision(revision).build();
        assertThat(pages(request, HistoryPage::read))
                .flatMap(HistoryResponse::getVersionsList)
                .as("%s", request)
                .isEqualTo(model.history(key, revision));
    }

    private void checkChanges(ReferenceInspection model, long first, long last) {
        ChangesRequest request =
                ChangesRequest.newBuilder()
                        .setPrefix(model.prefix())
                        .setFirstRevision(first)
                        .setLastRevision(last)
                        .build();
        assertThat(
                        ReferenceInspection.joined(
                                pages(request, ChangesPage::read).stream()
                                        .flatMap(page -> page.getChangesList().stream())
                                        .toList()))
                .as("%s", request)
                .isEqualTo(model.changes(first, last));
    }
}
